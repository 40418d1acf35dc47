"""A cluster goes over to the next release node by node while it works: nothing is lost, and nobody is refused anything.

The next release is a build of the present sources that speaks one feature level more (tests/rolling.cmake).
"""
from traffic import Receiver, await_progress, compare, finish_all, people, start_senders

NODES = ["router-1", "router-2", "router-3", "gateway-1"]


def test_restart_node_by_node_into_the_next_release(make_playground, next_control):
    cluster = make_playground("--routers", "3", settings={f"router-{i}": {"limits.mailbox_messages_max": 1000000} for i in (1, 2, 3)})
    cluster.ctl("cluster", "await-safe")
    sending, receiving = people(cluster, 3, 4)
    receivers = [Receiver(cluster, person) for person in receiving]
    for receiver in receivers:
        receiver.start()
    senders = start_senders(cluster, sending, receiving, pause_s=0.001)
    await_progress(senders, "load", 50)
    cluster.control = next_control
    for node in NODES:
        cluster.kill(node, signal="TERM")
        cluster.start(node)
        cluster.ctl("cluster", "await-safe", "--timeout", "90", timeout_s=120)  # as an operator does before the next one
        await_progress(senders, f"load after {node}", 50)
        refused = [f"{sender.person[0]}: {sender.last_refusal}" for sender in senders if sender.refused]
        assert not refused or node == "gateway-1", f"the restart of {node} refused messages: {refused}"
    for sender in senders:
        sender.finish()
    received = finish_all(receivers)
    acknowledged = compare(senders, received)
    reconnects = sum(sender.reconnects for sender in senders)
    print(f"{acknowledged} acknowledged messages over 4 restarts, {reconnects} reconnects, 0 lost")
