"""The commands that are timed at two sizes, after the shapes that are meant to strain them.

PATH is one node with its whole history, and KEPT the same without its oldest snapshot. ALL are 33
nodes, and LOGS only their metadata. OLD and NEW are snapshots, and MIDDLE is an offset between them.
"""

WIDE = "acls topics users segments churn brokers"

TABLE = f"""
{WIDE} | cat PATH /image/provenance; info PATH; info KEPT; verify PATH; history PATH; history KEPT
{WIDE} | report PATH --out -; export PATH --out OUT; diff OLD NEW; diff KEPT --from MIDDLE
{WIDE} | cat PATH TOPIC
week isr | info KEPT; audit KEPT; history KEPT; report KEPT --out -; diff KEPT --from MIDDLE
week isr | cat KEPT TOPIC; cat KEPT broker:17; records KEPT -o dump-log; growth KEPT; whatif KEPT
partitions | info NEW; preflight NEW 4.4; whatif NEW; cat NEW TOPIC
topics churn | audit PATH -v; audit PATH -o json; info KEPT --at MIDDLE; info PATH --at last-healthy
topics churn | list PATH; list PATH topics; list PATH partitions -o csv; list PATH problems
topics churn | cat KEPT broker:2; history KEPT TOPIC; records PATH TOPIC --changes; growth PATH
topics churn outages | history PATH -v; history PATH -o json; history PATH --intervals
topics churn outages | report KEPT --out -; history PATH --changes --count-by record
outages | info PATH; history PATH; report PATH --out -; export PATH --out OUT; cat PATH TOPIC
topics | list PATH configs; list PATH effective-configs; list PATH replicas --count-by broker
topics | list PATH topics --sort name --where 'name ~ *7*' -o json; find PATH
topics | ls PATH /image/topics/byName; whatif PATH 3; diff OLD NEW -v; diff OLD NEW --by-name
topics | cat PATH config:retention.ms; cat PATH no.such.topic; export PATH -o csv --out OUT
topics brokers | whatif PATH; preflight PATH 4.4
acls topics users | tree PATH; tree PATH -o lines; records PATH; diff OLD NEW -o commands
acls topics users segments | bundle PATH --out -
acls users churn | access PATH; access KEPT --from MIDDLE -o csv; access PATH TOPIC
acls users churn | access PATH USER; list PATH users; cat PATH USER
acls | access PATH USER TOPIC --operation read; access PATH 'topic:prod.pay*' -o json
acls | list PATH acls; list PATH acl:TOPIC; diff OLD NEW --fail-on high
users | list PATH quotas; list PATH scram -o json; history PATH USER; ls PATH 'user:app-*77'
segments | list PATH files; growth PATH; records PATH -o jsonl; info PATH --at MIDDLE
brokers | audit PATH CONFIGS; list PATH config-differences CONFIGS; list PATH brokers
brokers | list PATH effective-configs CONFIGS; cat PATH broker:2 CONFIGS; history PATH --intervals
nodes | info ALL; audit ALL; verify ALL; verify ALL --deep; verify ALL --require-safe-start
nodes | list ALL topics; history ALL; report ALL --out -; cat ALL broker:2; whatif ALL
nodes | preflight ALL 4.4; diff ALL --from MIDDLE; access ALL USER; growth ALL
nodes | export ALL --out OUT; recover ALL; bundle ALL --out -
serverlog | explain server.log; explain server.log -o json; explain server.log.gz
serverlog | audit PATH --server-log server.log
"""


def all_rows() -> list[tuple[str, str]]:
    """Each shape with each of its commands."""
    rows = []
    for line in TABLE.strip().splitlines():
        shapes, commands = line.split("|")
        rows += [(shape, it.strip()) for shape in shapes.split() for it in commands.split(";")]
    return sorted(rows, key=lambda row: row[0])
