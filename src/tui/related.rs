//! The objects that belong to another one: the brokers of a partition, the topic of an ACL.

use super::world::World;
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Value};
use crate::tree::{Node, TopicsBy};

/// The related nodes, each with an unescaped label.
pub(super) fn related(node: &Node, world: &World) -> Vec<(String, Node)> {
    let image = world.state.image();
    let tree = world.tree();
    let mut all: Vec<(String, Node)> = Vec::new();
    let broker = |id: i32| Node::Object(Id::Broker(id));
    match node {
        Node::Partition(_, topic, number) => {
            all.push(("its topic".to_owned(), Node::Topic(TopicsBy::Id, *topic)));
            let partition = image.topics().by_id(*topic).and_then(|topic| topic.partition(*number));
            let leader = partition.map(|partition| partition.leader().0);
            let object = tree.object(node);
            let ids = |field: &str| -> Vec<i32> {
                match object.as_ref().and_then(|object| object.get(field)) {
                    Some(Value::List(ids)) => ids.iter().filter_map(|id| id.number()?.try_into().ok()).collect(),
                    _ => Vec::new(),
                }
            };
            let in_sync = ids("isr");
            for id in ids("replicas") {
                let role = match in_sync.contains(&id) {
                    _ if leader == Some(id) => "leader",
                    true => "in sync",
                    false => "out of sync",
                };
                all.push((format!("{role}: broker {id}"), broker(id)));
            }
        }
        Node::Object(Id::Broker(id)) => all.push(("the controller on this node".to_owned(), controller(*id))),
        Node::Object(Id::Controller(id)) => {
            all.push(("the broker on this node".to_owned(), broker(*id)));
            all.push(("as a voter".to_owned(), Node::Object(Id::Voter(*id))));
        }
        Node::Object(Id::Voter(id)) => all.push(("its registration".to_owned(), controller(*id))),
        Node::Object(Id::Config(resource, _)) if resource.kind == ConfigResourceType::TOPIC.0 => {
            let topic = image.topics().by_name(&resource.name);
            all.extend(topic.map(|topic| ("its topic".to_owned(), Node::Topic(TopicsBy::Name, topic.id()))));
        }
        Node::Object(Id::Config(resource, _)) if resource.kind == ConfigResourceType::BROKER.0 => {
            all.extend(resource.name.parse().ok().map(|id| (format!("broker {id}"), broker(id))));
        }
        _ => {}
    }
    all.retain(|(_, node)| tree.object(node).is_some());
    all
}

fn controller(id: i32) -> Node {
    Node::Object(Id::Controller(id))
}
