"""WCTP by curl and mail by swaks, through two bridges to a person's real device."""
import select
import socket
import ssl
from xml.etree import ElementTree

import pytest

from bridges import Bridge, Receiver, running_ward
from conftest import ROOT, SLOW, need_program, run, wait_until
from enrolled import found_in

pytestmark = pytest.mark.xdist_group("bridge-wctp-mail")
CORPUS = ROOT / "tests/fuzz/corpus"
CHOICES = "<wctp-Choice>Accept</wctp-Choice><wctp-Choice>Reject</wctp-Choice>"


@pytest.fixture(scope="module")
def ward(playground_folder, tmp_path_factory):
    """Alice; `hospital` as the playground has it; and `call`, which has callbacks."""
    def configure(ward):
        ward.playground.ctl("bridge", "secrets", "call", "bridge-1", cwd=ward.one.credentials)
        ward.one.configure([{"name": "call", "protocols": "wctp, smtp", "addresses": "127.0.0.1",
                             "callback_url": f"{receiver.url}/status", "callback_format": "wctp"}])
        for bridge in (ward.one, ward.two):
            bridge.configure(smtp={"domains": "pager.example"})

    home = tmp_path_factory.mktemp("alice") / "home"
    with Receiver() as receiver, running_ward(playground_folder / "wctp-mail", home, configure) as ward:
        ward.call, ward.receiver = Bridge(ward.playground, sender="call"), receiver
        ward.playground.ctl("alias", "add", "4711", "alice")
        yield ward


def arrival(ward, start, sender="hospital"):
    """Waits for a message that begins with this text, and returns all that do."""
    def found():
        return [row for row in ward.alice.chat(f"@{sender}") if row.get("text", "").startswith(start)]
    return wait_until(found, 60, start)


def answer(ward, verb, text, sender="hospital"):
    run("wardpost", "--home", ward.alice.home, verb, arrival(ward, text, sender)[0]["id"], check=0)


def operation(body):
    return f'<wctp-Operation wctpVersion="wctp-dtd-v1r3">{body}</wctp-Operation>'


def wctp(bridge, body, doctype=""):
    url = "http://{}:{}/wctp?F=XX".format(*bridge.endpoint())
    done = run(need_program("curl"), "-sSf", "--noproxy", "*", "-H", "Content-Type: text/xml",
               "--data-binary", doctype + operation(body), url, check=0)
    return ElementTree.fromstring(done.stdout)


def submit(bridge, text, control, doctype="", header=""):
    body = f"""<wctp-SubmitRequest><wctp-SubmitHeader {header}>
        <wctp-Originator senderID="nurse-call" securityCode="{bridge.token}"/><wctp-MessageControl {control}/>
        <wctp-Recipient recipientID="4711"/></wctp-SubmitHeader><wctp-Payload><wctp-MCR>
        <wctp-MessageText>{text}</wctp-MessageText>{CHOICES}</wctp-MCR></wctp-Payload></wctp-SubmitRequest>"""
    return wctp(bridge, body, doctype)


def news(element):
    """The statuses and replies in an element."""
    return [part.get("type") or part.text for part in element.iter()
            if part.tag in ("wctp-Notification", "wctp-Alphanumeric")]


def test_a_wctp_page_is_delivered_once_and_its_answers_are_polled(ward):
    control = 'messageID="call &lt;1" notifyWhenDelivered="true"'
    ids = [submit(bridge, "Bed 1 calls", control).find(".//wctp-Success").text
           for bridge in (ward.one, ward.two)]
    assert [(row["id"], row["lane"]) for row in arrival(ward, "Bed 1 calls")] == [(ids[1], "stat")]
    assert ids[0] == ids[1]

    def poll(bridge, received=()):
        confirmations = "".join(f'<wctp-MessageReceived sequenceNo="{message.get("sequenceNo")}">'
                                '<wctp-Success successCode="200"/></wctp-MessageReceived>'
                                for message in received)
        return wctp(bridge, f'<wctp-PollForMessages pollerID="hospital" securityCode="{bridge.token}">'
                            f"{confirmations}</wctp-PollForMessages>")

    wait_until(lambda: news(poll(ward.one)) == ["DELIVERED"], 60, "the delivery")
    answer(ward, "decline", "Bed 1 calls")
    wait_until(lambda: news(poll(ward.two)) == ["DELIVERED", "Reject"], 60, "the decline")
    answer(ward, "ack", "Bed 1 calls")
    wait_until(lambda: news(poll(ward.one)) == ["DELIVERED", "Reject", "Accept"], 60, "the acknowledgement")
    response = poll(ward.one)
    assert {part.get("responseToMessageID") for part in response.iter("wctp-ResponseHeader")} == {"call <1"}
    poll(ward.two, response.iter("wctp-Message"))
    wait_until(lambda: poll(ward.one).find(".//wctp-NoMessages") is not None, 60, "the confirmation")


def test_a_transient_client_asks_any_bridge_with_its_tracking_number_alone(ward):
    response = wctp(ward.one, f"""<wctp-SubmitClientMessage><wctp-SubmitClientHeader>
        <wctp-ClientOriginator senderID="desk" miscInfo="{ward.one.token}"/>
        <wctp-Recipient recipientID="alice"/>
        </wctp-SubmitClientHeader><wctp-Payload><wctp-Alphanumeric>Call 12</wctp-Alphanumeric></wctp-Payload>
        </wctp-SubmitClientMessage>""")
    number = response.find(".//wctp-ClientSuccess").get("trackingNumber")
    query = '<wctp-ClientQuery senderID="desk" recipientID="alice" trackingNumber="{}"/>'
    wait_until(lambda: news(wctp(ward.two, query.format(number))) == ["QUEUED", "DELIVERED"], 60, "delivery")
    assert wctp(ward.two, query.format(number[:36])).find(".//wctp-Failure").get("errorCode") == "401"


def test_statuses_go_to_the_configured_address_and_none_that_a_message_names(ward):
    receiver = ward.receiver
    with socket.create_server(("127.0.0.1", 0)) as named:
        url = f"http://127.0.0.1:{named.getsockname()[1]}/wctp.dtd"
        doctype = f'<!DOCTYPE wctp-Operation SYSTEM "{url}"'
        for result in ('Failure errorCode="604"', 'Success successCode="200"', 'Success successCode="200"'):
            confirmation = operation(f"<wctp-Confirmation><wctp-{result}/></wctp-Confirmation>")
            receiver.responses.put((200, {}, f"{doctype}>{confirmation}".encode()))
        control = f'messageID="2" notifyWhenQueued="true" sendResponsesToID="{url}"'
        refused = submit(ward.call, "&e;", control, doctype=f'{doctype} [<!ENTITY e SYSTEM "{url}">]>')
        assert refused.find(".//wctp-Failure").get("errorText") == "entity declarations are not allowed"
        submit(ward.call, "Bed 2 calls", control, doctype=f"{doctype}>")
        answer(ward, "ack", "Bed 2 calls", "call")
        wait_until(lambda: len(receiver.requests) >= 3, 90, "the callbacks")
        posts = [(path, *news(ElementTree.fromstring(body))) for path, _, body in receiver.requests[:3]]
        assert posts == [("/status", "QUEUED"), ("/status", "QUEUED"), ("/status", "Accept")]
        assert select.select([named], [], [], 0)[0] == []


def test_a_reused_message_id_pages_again(ward):
    def call(hour, transaction, text="Bed 3 calls"):
        return submit(ward.one, text, f'messageID="3" transactionID="{transaction}" allowResponse="false"',
                      header=f'submitTimestamp="2026-01-31T{hour}:00:00"').find(".//wctp-Success").text

    assert call(10, 1) == call(10, 1)
    assert len({call(10, 1), call(12, 1), call(10, 2), call(10, 1, "Bed 4 calls")}) == 4


def swaks(bridge, to, *words, check=0):
    port = bridge.endpoint("smtp")[1]
    return run(need_program("swaks"), "--config", "--server", "127.0.0.1", "--port", port,
               "--timeout", "10m", "--helo", "test", "--from", "lab@ward.example", "--to", to, *words,
               check=check).stdout


def test_a_mail_from_a_listed_address_pages_each_recipient_once(ward):
    for bridge, body in ((ward.one, "Hb 6.1"), (ward.two, "Hb 6.1"), (ward.two, "Hb 9.9")):
        swaks(bridge, "4711+urgent@pager.example,alice@pager.example", "--pipeline",
              "--h-Date", "Sat, 31 Jan 2026 08:00:00 +0100",
              "--h-Message-Id", "<1@lab>", "--h-Subject", "Result", "--body", body, "--attach", "a chart")
    wait_until(lambda: len(arrival(ward, "Result\nHb 9.9")) == 2, 60, "the last mail")
    rows = arrival(ward, "Result\nHb 6.1\n[1 attachment is not shown]\nSent: ")
    assert sorted(row["lane"] for row in rows) == ["routine", "urgent"]
    assert "550 5.1.1" in swaks(ward.one, "0815@pager.example", check=24)
    assert "550 5.7.1" in swaks(ward.one, "alice@other.example", check=24)
    assert ward.one.metric("refused_total") == 1
    assert found_in(ward.one.path.parent, "Hb 6.1") == []


def test_a_stat_is_taken_for_a_person_without_a_device_so_that_it_escalates(ward):
    ward.playground.ctl("user", "add", "bob")
    swaks(ward.two, "bob@pager.example", "--quit-after", "RCPT", check=24)
    swaks(ward.two, "bob+stat@pager.example", "--quit-after", "RCPT")


def test_a_login_after_starttls_chooses_the_sender(ward):
    login = ("--tls", "--auth-user", "call", "--auth-password")
    swaks(ward.one, "alice+stat@pager.example", "--h-Subject", "Fridge", *login, ward.call.token)
    assert [row["lane"] for row in arrival(ward, "Fridge", "call")] == ["stat"]
    assert "535 5.7.8" in swaks(ward.one, "alice@pager.example", *login, "wrong", check=28)


def test_no_command_is_carried_over_starttls(ward):
    context = ssl.create_default_context(cafile=ward.playground.info["ca"])
    with socket.create_connection(ward.one.endpoint("smtp"), timeout=60 * SLOW) as plain:
        plain.sendall(b"HELO a\r\nSTARTTLS\r\nHELO a\r\n")
        replies = plain.makefile("rb", buffering=0)
        assert [replies.readline()[:3] for _ in range(3)] == [b"220", b"250", b"220"]
        with context.wrap_socket(plain, server_hostname="localhost") as secure:
            secure.sendall(b"MAIL FROM:<>\r\nQUIT\r\n")
            assert [line[:3] for line in secure.makefile("rb")] == [b"503", b"221"]


@pytest.mark.parametrize("name, status, shown", [
    ("bridge_wctp/choices", 0, ["else to:   4711\nlane:      stat\ntext:      Bed 4: 12 µg, K < 3\n"]),
    ("bridge_wctp/client-utf16", 0, ["text:      <5 µg\n"]),
    ("bridge_wctp/entity", 65, ["refused:   entity declarations are not allowed"]),
    ("bridge_mail/multipart", 0, ["to:        alice\nlane:      stat\n", "to:        4711\n", "Кровь"]),
    ("bridge_mail/html", 0, ["10^9 µg ↑ <3 °"]),
    ("bridge_mail/plain", 0, ["Müller\n           .5 mg\n"])])
def test_explain(name, status, shown):
    output = run("wardpost-bridge", "explain", CORPUS / name, check=status).stdout
    assert [part for part in shown if part not in output] == [], output
