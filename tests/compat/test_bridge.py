"""Bridges and clusters of different versions."""
import contextlib
import http.client
import json
import smtplib
import socket

from bridges import PATIENT, Bridge, Receiver, hl7_result
from conftest import wait_until
from crowd import crowd
from paging import Pager

from .shapes import Shapes
from .versions import CURRENT


def page_in_each_protocol(bridge, name):
    """Four pages for the alias 4711, whose texts have `name`. Another call with that name repeats them."""
    bridge.post(name, to="4711", text=f"JSON {name}")
    with socket.create_connection(bridge.endpoint("mllp"), 60) as line:
        line.sendall(hl7_result(name, "4711"))
        assert b"MSA|AA" in line.recv(4096)
    with smtplib.SMTP(*bridge.endpoint("smtp"), "test", timeout=60) as mail:
        mail.sendmail("lab@ward.example", "4711@pager.example",
                      f"Message-Id: <{name}@lab>\r\nDate: Sat, 31 Jan 2026 08:00:00 +0100\r\n"
                      f"Subject: Mail {name}\r\n\r\nHb 6.1\r\n")
    with contextlib.closing(http.client.HTTPConnection(*bridge.endpoint(), timeout=60)) as line:
        line.request("POST", "/wctp", f"""<wctp-Operation wctpVersion="wctp-dtd-v1r3"><wctp-SubmitRequest>
            <wctp-SubmitHeader><wctp-Originator senderID="{bridge.sender}" securityCode="{bridge.token}"/>
            <wctp-MessageControl messageID="{name}" deliveryPriority="LOW"/>
            <wctp-Recipient recipientID="4711"/></wctp-SubmitHeader>
            <wctp-Payload><wctp-Alphanumeric>WCTP {name}</wctp-Alphanumeric></wctp-Payload>
            </wctp-SubmitRequest></wctp-Operation>""", {"Content-Type": "text/xml"})
        assert b"wctp-Success" in line.getresponse().read()


def send_hl7(bridge, kind, name, *segments):
    """The patient's record number is not the first identifier. `name` is the MSH-10."""
    lines = [f"MSH|^~\\&|LAB|NORTH|||20260301081500||{kind}|{name}|P|2.6",
             "PID|1||88^^^SSA^SS~4711^^^NORTH^MR||Doe^Jane||19700102", *segments]
    with socket.create_connection(bridge.endpoint("mllp"), 60) as line:
        line.sendall(("\v" + "\r".join(lines) + "\r\x1c\r").encode())
        assert b"MSA|AA" in line.recv(4096)


def report_hl7(bridge, phase, time, result):
    """Alarms at a bed and in a unit, and unsorted results with padded and null fields, for the alias 4711."""
    for number, place in enumerate(("4711^2^A", "4711")):
        send_hl7(bridge, "ORU^R40", f"{phase}{number}", f"PV1||I|{place}", f"OBR|1||A1^M|196616|||{time}",
                 "OBX|1|ST|199684||Asystole|||PH", f"OBX|2|ST|68481||{phase}")
    send_hl7(bridge, "ORU^R01", phase, "PV1||I|4711", "OBR|1||F18  |CHEM|||202603010800",
             f'OBX|1|NM|NA^Sodium |""|{result}', f"OBX|2|NM|CL^Chloride||{result}")


def report_potassium(bridge, status, result):
    send_hl7(bridge, "ORU^R01", f"K{status}", "PV1||I|4711", "OBR|1||F19|CHEM|||202603010800",
             f"OBX|1|NM|K^Potassium||{result}|||{status}")


def test_a_released_bridge_works_with_the_current_servers_and_hands_over(release, make_cluster, make_home):
    """The current bridge takes over the released configuration and credentials, and recognizes repeats."""
    cluster = make_cluster(release, "--bridge")
    ann, bridge = make_home(CURRENT, cluster.link("ann")), Bridge(cluster)
    cluster.ctl("alias", "add", "4711", "ann")
    for node in ("router-1", "gateway-1"):
        cluster.switch_node(node, CURRENT)

    def page_and_acknowledge(text):
        page = bridge.post(to="4711", text=text, lane="stat", context=text)
        wait_until(lambda: text in ann.texts("@hospital"), 60, "the STAT")
        ann.ask("acknowledge", id=page["id"])
        assert bridge.await_state(page, "acknowledged")["acknowledged_by"] == "ann"
        wait_until(lambda: (text, "acknowledged") in callbacks(), 60, "the callback")

    def callbacks():
        changes = [json.loads(body) for _, _, body in list(receiver.requests)]
        return [(change.get("context"), change["state"]) for change in changes]

    def rows(text):
        return [row for row in ann.chat("@hospital") if text in row.get("text", "")]

    def notify(status):
        alert = {"status": status, "labels": {"alertname": "Fridge"}, "startsAt": "2020-01-01T00:00:00Z"}
        assert bridge.request("POST", "/v1/alertmanager?to=4711&lane=stat", {"alerts": [alert]})[0] == 200

    with Receiver() as receiver:
        bridge.configure([{"name": bridge.sender, "callback_url": receiver.url, "wctp_polling": False}],
                         limits=PATIENT)
        cluster.switch_node(bridge.name, release)
        page_in_each_protocol(bridge, "first")
        page_and_acknowledge("K 6.8")
        alarm = bridge.post(to="4711", text="SpO2 88", lane="stat", alert_key="bed 9")
        notify("firing")
        fridge, = wait_until(lambda: rows("Fridge"), 60, "the alert")
        report_hl7(bridge, "start", "20260301080100", "112|||LL|||F")
        wait_until(lambda: len(rows("Asystole") + rows("Sodium: 112")) == 3, 60, "the HL7 pages")
        asystoles, (sodium,) = rows("Asystole"), rows("Sodium: 112")
        report_potassium(bridge, "P", "6.9|||HH")
        wait_until(lambda: rows("Potassium: 6.9"), 60, "the preliminary result")

        cluster.switch_node(bridge.name, CURRENT)
        page_in_each_protocol(bridge, "first")
        page_in_each_protocol(bridge, "second")
        assert bridge.post(cancel=True, alert_key="bed 9") == {"state": "cancelled"}
        bridge.await_state(alarm, "cancelled")
        notify("resolved")
        bridge.await_state(fridge, "cancelled")
        report_hl7(bridge, "end", "20260301080200", "118|||LL|||C")
        bridge.await_state(sodium, "replaced")
        for asystole in asystoles:
            bridge.await_state(asystole, "cancelled")
        # Both bridges make the same link key for an order.
        report_potassium(bridge, "F", "4.1|||N")
        wait_until(lambda: rows("Potassium: 6.9")[0].get("has_later_report"), 60, "the later report")
        page_and_acknowledge("K 7.1")

    def count(name):
        return sum(name in text.lower() for text in ann.texts("@hospital"))

    wait_until(lambda: count("second") == 4, 60, "the later pages")
    assert count("first") == 4


def test_bridges_of_both_versions_ring_with_the_released_settings(release, make_cluster):
    """The first ring falls due under the released router, while no bridge runs."""
    cluster = make_cluster(release, "--bridge")
    lab, old, new = cluster.add_person("lab"), Shapes(), Shapes()
    numbers = {"ann": "4001", "bob": "4011", "cem": "4021", "dee": "4031"}
    crowd(cluster, list(numbers))
    for user, number in numbers.items():
        cluster.ctl("ring", "set", user, "--call", number, "--text", f"pager:{number}")

    def page(user):
        with Pager(cluster, *lab) as pager:
            return pager.page("K 6.8", user, lane="stat").user("wp-id")

    def await_ring(stat):
        def steps():
            return {row["step"] for row in cluster.ctl_json("message", "trace", stat)["steps"]}

        wait_until(lambda: steps() >= {"ring-confirmed", "text-accepted"}, 60, "the call and the text")

    def ring_test(shapes, user):
        shapes.add("ring test", cluster.ctl_json("ring", "test", user))
        shapes.add("bridge list", cluster.ctl_json("bridge", "list"))

    ring_test(old, "cem")
    cluster.kill("bridge-1", "TERM")
    due = page("ann")
    for node in ("router-1", "gateway-1"):
        cluster.switch_node(node, CURRENT)
    cluster.use(release)
    cluster.start("bridge-1")
    cluster.assert_node_runs("bridge-1", release)
    await_ring(due)

    cluster.switch_node("bridge-1", CURRENT)
    await_ring(page("bob"))
    ring_test(new, "dee")
    assert old.missing_from(new) == []
