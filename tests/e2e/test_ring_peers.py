"""wardpost-call against peers that others wrote. test_ring.py has them behind a cluster."""
import pytest

from calls import PATIENCE_S, PROBE, PROGRAM, TCP, UDP, Call, order_text
from conftest import wait_until
from telephony import BUSY, PBX_PORT, peers_in


@pytest.fixture
def peers(tmp_path):
    with peers_in(tmp_path) as made:
        yield made


def dial(peers, **changes):
    return Call(peers.inside(PROGRAM), order_text(pbx_port=PBX_PORT, **changes))


def events(peers, **changes):
    with dial(peers, **changes) as call:
        return call.finish()


def test_a_stop_hangs_up_a_telephone_that_listens_in_mu_law(peers):
    peers.kamailio()
    telephone = peers.baresip(codec="PCMU")
    with dial(peers) as call:
        wait_until(lambda: "waiting" in telephone.heard(), 30, "the first sentence")
        call.process.stdin.close()
        assert call.finish() == ["ringing none 180", "answered none 200", "stopped none 0"]
    telephone.await_event("CALL_CLOSED")


def test_kamailio_tells_the_outcomes_apart(peers):
    peers.kamailio()
    telephone = peers.baresip(answers=False)
    assert events(peers, kind=PROBE, to="") == ["available none 200"]
    assert events(peers, kind=PROBE, to="", password="wrong") == ["refused password 407"]
    assert events(peers, password="wrong") == ["refused password 407"]
    assert events(peers, realm="", username="", password="") == ["refused password 407"]
    assert events(peers, realm="other.test") == ["refused realm 407"]
    assert events(peers, to=BUSY) == ["busy status 486"]
    with dial(peers) as call:
        assert call.event() == "ringing none 180"
        call.process.stdin.write(b"stop\n")
        assert call.finish() == ["stopped none 0"]
    telephone.await_event("CALL_CLOSED")


def test_a_challenge_for_sha_256_is_a_refusal(peers):
    peers.kamailio(algorithm="SHA-256")
    assert events(peers) == ["refused algorithm 407"]


@pytest.mark.parametrize("protocol, transport", [("udp", UDP), ("tcp", TCP)])
def test_sipp_checks_the_digest_and_presses_the_key(peers, protocol, transport):
    sipp = peers.sipp("key", protocol)
    assert events(peers, transport=transport) == ["answered none 200", "confirmed none 0"]
    assert sipp.wait(PATIENCE_S) == 0, peers.log(f"sipp-{PBX_PORT}")


def test_sipp_refuses_a_wrong_password(peers):
    peers.sipp("key")
    assert events(peers, password="wrong") == ["refused status 403"]


@pytest.mark.parametrize("protocol, transport", [("udp", UDP), ("tcp", TCP)])
def test_a_redirect_is_not_followed(peers, protocol, transport):
    peers.sipp("silent", port=29080)
    sipp = peers.sipp("redirect", protocol)
    assert events(peers, transport=transport) == ["failed status 302"]
    sipp.wait(PATIENCE_S)  # Over TCP it reports a failure, because the caller closes during its pause.
    assert "INVITE sip:4711@" in peers.log(f"sipp-{PBX_PORT}-messages")
    assert "INVITE sip:4712@" not in peers.log(f"sipp-{PBX_PORT}-messages")
    assert "INVITE" not in peers.log("sipp-29080-messages")


@pytest.mark.parametrize("protocol, transport", [("udp", UDP), ("tcp", TCP)])
def test_a_silent_pbx_is_unavailable(peers, protocol, transport):
    peers.sipp("silent", protocol)
    with dial(peers, transport=transport, silence_ms=200) as call:
        assert call.event() == "unavailable timeout 0"
        wait_until(lambda: "INVITE sip:4711@" in peers.log(f"sipp-{PBX_PORT}-messages"), 30, "the INVITE")


def test_a_pbx_that_is_down_is_unavailable(peers):
    assert events(peers, transport=TCP) == ["unavailable network 0"]
    assert events(peers, kind=PROBE, to="", silence_ms=100) == ["unavailable timeout 0"]
