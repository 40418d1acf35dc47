"""HL7 from python3-hl7 through two bridges to a person's real device."""
import socket
import ssl

import hl7
import pytest
from hl7.client import MLLPClient

from bridges import PATIENT, Bridge, running_ward
from conftest import SLOW, run, wait_until
from enrolled import enrol, found_in
from pki import CA, Pki

pytestmark = pytest.mark.xdist_group("bridge-hl7")


@pytest.fixture(scope="module")
def ward(playground_folder, tmp_path_factory):
    """Alice is provider 12 and has unit 4W. The second bridge takes only TLS with the certificate `lab`."""
    pki = Pki(tmp_path_factory.mktemp("pki"))
    pki.issue("root")
    for name, issuer in (("trusted", "root"), ("sibling", "root"), ("issuing", "trusted")):
        pki.issue(name, issuer, CA)
    for name in ("lab", "other"):
        pki.issue(name, "trusted", "extendedKeyUsage=clientAuth")

    def configure(ward):
        address = "%s:%d" % listener.getsockname()
        ward.one.configure([{"name": "hospital", "hl7_ack_address": address}],
                           hl7_rules=[{"flags": "H HH", "lane": "stat"},
                                      {"code": "QUIET", "flags": "N", "lane": "none"}])
        ward.two.configure([{"name": "hospital", "certificate_name": "lab"}],
                           listen={"mllp": "", "mllps": "%s:%d" % ward.two.endpoint("mllp")},
                           tls={"client_ca": str(pki.folder / "trusted.pem")})

    home = tmp_path_factory.mktemp("alice") / "home"
    with socket.create_server(("127.0.0.1", 0)) as listener, \
            running_ward(playground_folder / "hl7", home, configure) as ward:
        listener.settimeout(60 * SLOW)
        ward.pki, ward.listener = pki, listener
        for alias in ("12", "4W"):
            ward.playground.ctl("alias", "add", alias, "alice")
        yield ward


def header(kind, number, time="20260301081500", rest=""):
    return f"MSH|^~\\&|LAB|NORTH|||{time}||{kind}|{number}|P|2.5{rest}\r"


def result(number, patient, value="6.8|mmol/L||HH|||F", provider=12, **more):
    return (header("ORU^R01", number, **more) + f"PID|1||4711||{patient}\r"
            f"OBR|1||F1|CHEM||||||||||||{provider}\rOBX|1|NM|K^Potassium||{value}\r")


def alarm(number, phase):
    return (header("ORU^R40", number, rest="|||AL|NE") + "PID|1||4712||Alarmed\rPV1|1|I|4W^412^A\r"
            f"OBR|1||9^GW|196616|||20260301080{number}\rOBX|1|ST|196670||Low SpO2|||PH\r"
            f"OBX|2|ST|68481||{phase}\r")


def connect(ward, certificate=None, *issuers):
    client = MLLPClient(*(ward.two if certificate else ward.one).endpoint("mllp"))
    client.socket.settimeout(90 * SLOW)
    if certificate:
        context = ssl.create_default_context(cafile=ward.playground.info["ca"])
        context.load_cert_chain(ward.pki.chain(certificate, *issuers), ward.pki.folder / f"{certificate}.key")
        client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
    return client


def verdict(frame):
    """MSA-1 and MSA-2."""
    assert frame[:1] + frame[-2:] == b"\v\x1c\r", frame
    msa = hl7.parse(frame[1:-2].decode()).segment("MSA")
    return str(msa[1]), str(msa[2])


def arrivals(ward, words, count=1):
    def found():
        rows = [row for row in ward.alice.chat("@hospital") if words in row.get("text", "")]
        return len(rows) >= count and rows
    return wait_until(found, 60, f"{count} pages with {words}")


def test_a_critical_result_rings_once_through_any_bridge(ward):
    assert ward.playground.info["bridges"][0]["mllp"] == "%s:%d" % ward.one.endpoint("mllp")
    latin = {"rest": "||||||8859/1"}
    with connect(ward) as plain, connect(ward, "lab") as secure:
        assert verdict(plain.send_message(result(1, "Müller", **latin).encode("latin-1"))) == ("AA", "1")
        again = result(1, "Müller", time="20260301090000", **latin)
        assert verdict(secure.send_message(again.encode("latin-1"))) == ("AA", "1")
        assert verdict(secure.send_message(result(1, "Successor"))) == ("AA", "1")
        assert verdict(plain.send_message(result(2, "Nobody's", provider=99))) == ("AE", "2")
    refusal = 'event=page_refused sender=hospital address=- id="2" '
    wait_until(lambda: refusal in ward.playground.log("bridge-1"), 60, "the refusal in the log")
    arrivals(ward, "Successor")
    assert [(row["lane"], row["text"]) for row in arrivals(ward, "Müller")] == [
        ("stat", "CRITICAL RESULT\nMüller, ID 4711\nPotassium: 6.8 mmol/L [HH]\nOrder: CHEM\nOrdered by 12")]
    assert found_in(ward.one.path.parent, "Potassium") == found_in(ward.one.path.parent, "Nobody's") == []


def test_a_silenced_final_result_follows_the_critical_one_to_a_cover(ward, tmp_path):
    def report(number, order, value):
        return (header("ORU^R01", number) + f"PID|1||4713||Rerun\rOBR|1||{order}|QUIET||||||||||||13\r"
                f"OBX|1|NM|K^Potassium||{value}\r")

    omar = enrol(ward.playground, tmp_path / "omar", "omar")
    try:
        ward.playground.ctl("alias", "add", "13", "omar")
        ward.playground.ctl("user", "cover", "omar", "alice")
        with connect(ward) as client:
            for number, order, value in ((20, "F2", "3.9|||N|||F"), (21, "F1", "6.9|||HH|||P"),
                                         (22, "F1", "4.2|||N|||F")):
                assert verdict(client.send_message(report(number, order, value))) == ("AA", str(number))
        wait_until(lambda: len(omar.chat("@hospital")) == 2, 60, "both reports")
        omar.ask("cant", key=next(row["key"] for row in omar.chat("@hospital") if row["lane"] == "stat"))
        arrivals(ward, "Potassium: 4.2")
        page = ward.alice.ask("page", key=arrivals(ward, "Potassium: 6.9")[0]["key"])
        assert page["page"]["has_later_report"] and page["page"]["work"]["alert"] == "answer"
        assert [(row["lane"], "Potassium: 4.2" in row["text"]) for row in page["later_reports"]] == [
            ("routine", True)]
        assert not any("3.9" in row["text"] for row in omar.chat("@hospital"))
    finally:
        omar.stop()


def test_a_team_gets_every_report_of_an_order(ward):
    ward.playground.ctl("team", "add", "renal")
    ward.playground.ctl("team", "member", "add", "renal", "alice")
    ward.playground.ctl("team", "senders", "renal", "anyone")
    ward.playground.ctl("alias", "add", "14", "#renal")
    with connect(ward) as client:
        for number, value in ((30, "5.01|||N|||P"), (31, "7.02|||HH|||F")):
            assert verdict(client.send_message(result(number, "Shared", value, 14).replace("F1", "F3"))) == (
                "AA", str(number))
    wait_until(lambda: sum("Shared" in row.get("text", "") for row in ward.alice.chat("#renal")) == 2, 60,
               "both reports")


def test_another_certificate_is_turned_away(ward):
    with connect(ward, "other") as client:
        assert client.socket.recv(1) == b""
    wait_until(lambda: ward.two.metric("denied_total") == 1, 60, "the count")


def test_a_certificate_needs_a_chain_of_cas_to_the_trusted_one(ward):
    for issuer in ("issuing", "sibling", "other"):
        ward.pki.issue("renewed", issuer, "extendedKeyUsage=clientAuth", renews="lab")
        with connect(ward, "renewed", issuer, "trusted", "root") as client:
            if issuer == "issuing":
                assert verdict(client.send_message(header("ADT^A01", 1))) == ("AA", "1")
            else:
                assert client.socket.recv(1) == b""


def test_no_session_ticket_lies_unread_when_a_sender_closes(ward):
    with connect(ward, "lab") as client:
        assert verdict(client.send_message(header("ADT^A01", 1))) == ("AA", "1")
        assert client.socket.version() == "TLSv1.3" and not client.socket.session.has_ticket


def test_a_correction_replaces_a_page_and_an_alarms_end_cancels_it(ward):
    with connect(ward) as client:
        assert verdict(client.send_message(result(3, "Amended"))) == ("AA", "3")
        assert verdict(client.send_message(alarm(4, "start"))) == ("CA", "4")
        (wrong,), (passed,) = arrivals(ward, "Amended"), arrivals(ward, "Alarmed")
        assert wrong["lane"] == passed["lane"] == "stat"
        assert verdict(client.send_message(result(5, "Amended", "4.1|mmol/L||N|||C"))) == ("AA", "5")
        assert verdict(client.send_message(alarm(6, "end"))) == ("CA", "6")
    assert arrivals(ward, "CORRECTED: Potassium: 4.1")[0]["lane"] == "stat"  # It continues an open STAT.
    ward.one.await_state(wrong, "replaced")
    ward.one.await_state(passed, "cancelled")


def test_a_second_finding_in_words_leaves_the_first_open_and_a_correction_replaces_it(ward):
    def report(number: int, finding: str, status: str) -> dict[str, object]:
        message = result(number, "Cultured", f"{finding}|||AA|||{status}")
        with connect(ward) as client:
            answer = client.send_message(message.replace("NM|K^Potassium", "ST|GS^Stain"))
        assert verdict(answer) == ("AA", str(number))
        row: dict[str, object] = arrivals(ward, f"Stain: {finding}")[0]
        return row

    yeast, rods = report(40, "Yeast", "P"), report(41, "Rods", "P")
    report(42, "Cocci", "C")
    ward.one.await_state(rods, "replaced")
    ward.one.await_state(yeast, "delivered")


def test_a_late_end_of_an_earlier_alarm_leaves_the_page_open(ward):
    def at(number, phase, second):
        return alarm(number, phase).replace("Alarmed", "Relapsed").replace(
            f"20260301080{number}", f"202603010900{second}")

    with connect(ward) as client:
        assert verdict(client.send_message(at(41, "start", 30))) == ("CA", "41")
        assert verdict(client.send_message(at(42, "end", 20))) == ("CA", "42")
        # Only a page that is still open can be replaced.
        assert verdict(client.send_message(at(43, "escalate", 35))) == ("CA", "43")
        (second,) = arrivals(ward, "escalated\nRelapsed")
        (first,) = arrivals(ward, "priority\nRelapsed")
        ward.one.await_state(first, "replaced")
        assert verdict(client.send_message(at(44, "end", 40))) == ("CA", "44")
    ward.one.await_state(second, "cancelled")


def test_an_acknowledged_alarm_pages_again_only_when_it_is_worse_and_its_reader_follows_it(ward, tmp_path):
    def report(number, phase, priority, certificate=None):
        message = alarm(number, phase).replace("Alarmed", "Lasting").replace("4W^412", "5E^1").replace(
            f"20260301080{number}", f"202603011000{number}").replace("|PH", f"|{priority}")
        with connect(ward, certificate) as client:
            answer = client.send_message(message)
            assert verdict(answer) == ("CA", str(number)), answer

    def titles(count):
        return [(row["lane"], row["text"].split("\n")[0]) for row in arrivals(ward, "Lasting", count)]

    def bob_has(count, what):
        wait_until(lambda: sum("continuing" in text for text in bob.texts("@hospital")) == count, 60, what)

    ward.playground.ctl("alias", "add", "5E", "alice")
    report(51, "start", "PH")
    ward.alice.ask("acknowledge", key=arrivals(ward, "Lasting")[0]["key"])
    ward.one.await_state(arrivals(ward, "Lasting")[0], "acknowledged")
    report(52, "continue", "PH", "lab")
    report(53, "continue", "")
    bob = enrol(ward.playground, tmp_path / "bob", "bob")
    try:
        ward.playground.ctl("alias", "add", "5E", "bob")
        report(54, "deescalate", "PM")
        arrivals(ward, "de-escalated\nLasting")
        report(55, "continue", "PM", "lab")
        report(56, "continue", "PH")
        assert titles(3) == [("stat", "ALARM, high priority"),
                             ("urgent", "ALARM, medium priority, de-escalated"),
                             ("stat", "ALARM, high priority, continuing")]
        bob_has(1, "the worse alarm")  # Its end would remove it from his mailbox.
        report(57, "end", "PH")
        report(58, "continue", "PH", "lab")
        bob_has(2, "the new alarm")
    finally:
        bob.stop()


def test_an_alarm_that_only_continues_pages_each_time_that_it_gets_worse(ward):
    def stats(count):
        def found():
            rows = [row for row in arrivals(ward, "Wavering") if "high priority" in row["text"]]
            return len(rows) >= count and rows
        return wait_until(found, 60, f"{count} pages of high priority")

    with connect(ward) as client:
        def report(number, phase, priority):
            message = alarm(number, phase).replace("Alarmed", "Wavering").replace("|PH", f"|{priority}")
            message = message.replace(f"20260301080{number}", "20260301110000")
            assert verdict(client.send_message(message)) == ("CA", str(number))

        report(61, "start", "PM")
        arrivals(ward, "Wavering")
        for count, number in enumerate((62, 66), 1):
            report(number, "continue", "PH")
            worse = stats(count)[-1]
            assert worse["lane"] == "stat"
            ward.alice.ask("acknowledge", key=worse["key"])
            ward.one.await_state(worse, "acknowledged")
            report(number + 1, "continue", "PH")
            report(number + 2, "continue", "PM")
            arrivals(ward, "Wavering", 2 * count + 1)
            report(number + 3, "continue", "PM")
        assert verdict(client.send_message(result(70, "Sentinel", "4|mmol/L||Q9|||F"))) == ("AA", "70")
    arrivals(ward, "Sentinel")
    lanes = [row["lane"] for row in arrivals(ward, "Wavering")]
    assert lanes == ["urgent", "stat", "urgent", "stat", "urgent"]


def test_an_unknown_flag_and_a_rule_that_never_matches_are_reported(ward):
    before = ward.one.metric("hl7_unknown_flags_total")
    with connect(ward) as client:
        assert verdict(client.send_message(result(10, "Flagged", "7.9|mmol/L||XH|||F"))) == ("AA", "10")
    assert arrivals(ward, "Flagged")[0]["lane"] == "urgent"
    assert ward.one.metric("hl7_unknown_flags_total") == before + 1
    for line in ("event=hl7_flag_unknown sender=hospital", "the flag XH is", "event=hl7_rule_never_matches"):
        wait_until(lambda: line in ward.playground.log("bridge-1"), 60, line)
    checked = run("wardpost-bridge", "--check-config", "--config", ward.one.path, check=0)
    assert 'rule 1 of hl7_rules: "H HH" in "flags" never matches' in checked.stderr


def test_a_batch_and_a_long_report_arrive_whole(ward):
    report = result(8, "Lengthy", "word " * 3000 + "end|||AA")
    with connect(ward) as client:
        answer = client.send_message(f"BHS|^~\\&\r{result(7, 'Batched')}{report}BTS|2\r")
    acks = hl7.parse_batch(answer[1:-2].decode())
    assert [str(ack.segment("MSA")) for ack in acks] == ["MSA|AA|7", "MSA|AA|8"]
    arrivals(ward, "Batched")
    text = " ".join(row["text"] for row in arrivals(ward, "Lengthy", 2))
    assert text.count("word") == 3000 and "end [AA]" in text


def test_a_large_frame_pages_although_its_sender_closes_at_once(ward):
    message = result(11, "Hasty", rest="|||NE|NE") + "ZXY|" + "x" * 40000 + "\r"
    with socket.create_connection(ward.one.endpoint("mllp"), 60) as line:
        line.sendall(f"\v{message}\x1c\r".encode())
    assert arrivals(ward, "Hasty")[0]["lane"] == "stat"


def test_the_application_acknowledgement_comes_on_its_own_connection(ward):
    with connect(ward) as client:
        assert verdict(client.send_message(result(9, "Enhanced", rest="|||AL|AL"))) == ("CA", "9")
    with ward.listener.accept()[0] as line:
        line.settimeout(60 * SLOW)
        assert verdict(line.makefile("rb").read()) == ("AA", "9")


def test_the_fallback_hears_of_an_unreadable_alert_and_of_a_full_mailbox(make_playground, tmp_path):
    playground = make_playground("--bridge")
    bridge = Bridge(playground)
    bridge.configure(limits=PATIENT)
    playground.restart(bridge.name, signal="TERM")
    enrol(playground, tmp_path / "away", "away").stop()
    desk = enrol(playground, tmp_path / "desk", "desk")
    try:
        playground.ctl("alias", "add", "*", "desk")
        answer = bridge.request("POST", "/v1/alertmanager?to=away", {"alerts": [
            {"status": "firing", "labels": {"alertname": name}} for name in ("Pump", "x" * 1100000)]})
        assert answer == (200, {"accepted": 1, "refused": 1})
        wait_until(lambda: "1 page from hospital" in " ".join(desk.texts("@wardpost")), 60, "the count")

        playground.ctl("policy", "set", "mailbox_messages_max", "20")
        with MLLPClient(*bridge.endpoint("mllp")) as client:
            client.socket.settimeout(90 * SLOW)
            for number in range(50):
                answer = client.send_message(result(number, f"Pat{number}x", provider="away")
                                             .replace("|F1|", f"|F{number}|"))
                if verdict(answer)[0] == "AE":
                    break
        assert b"mailbox is full" in answer
        wait_until(lambda: f"Pat{number}x" in " ".join(desk.texts("@hospital")), 60, "the STAT")
    finally:
        desk.stop()


def test_without_a_cluster_the_connection_closes_unanswered(make_playground):
    bridge = Bridge(make_playground("--bridge", start=False))
    bridge.configure(limits={**PATIENT, "answer_ms": 200})
    bridge.playground.up().kill("gateway-1")
    with MLLPClient(*bridge.endpoint("mllp")) as client:
        client.socket.settimeout(60 * SLOW)
        assert client.send_message(result(1, "Doe")) == b""


def test_explain_exits_with_0_only_if_the_file_is_taken(tmp_path):
    path = tmp_path / "message.hl7"
    for text, encoding, status, shown in [
            (result(1, "Doe").replace("\r", "\r\n"), "utf-8-sig", 0, "to:        12\nlane:      stat\n"),
            (f"\v{alarm(1, 'end')}\x1c\r\n", "ascii", 0, "cancel the open page"),
            (header("ADT^A01", 1), "ascii", 0, "ADT messages page nobody"),
            (header("ORM^O01", 1), "ascii", 65, "MSA|AR|1|the message type"),
            (result(1, "Doe"), "utf-16", 0, "MSA|AA|1"),
            (result(1, "Doe"), "utf-32", 65, "UTF-32"),
            (result(1, "Doe", "9" * (1 << 20)), "ascii", 65, "exceeds the size limit")]:
        path.write_bytes(text.encode(encoding))
        assert shown in run("wardpost-bridge", "explain", path, check=status).stdout
