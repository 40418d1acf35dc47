"""The laboratory and the nurse call system. Each repeats a page at the other bridge until it is answered,
and learns nothing else."""
import contextlib
import http.client
import itertools
import re
import socket
import threading
import time
from xml.etree import ElementTree

from bridges import Bridge
from conftest import wait_until

BRIDGES = ("bridge-1", "bridge-2")
CLOCK_ERROR_S = 0.25
POTASSIUM = "NM|K^Potassium||{}|mmol/L||{}|||{}".format  # Its value, flag and status.
SODIUM, CREATININE = "NM|Na^Sodium||140|mmol/L||N|||F", "NM|CREA^Creatinine||90|umol/L||N|||F"
# Each kind of report: its lane, its status in OBR-25, and its results from OBX-2 on.
REPORTS = {
    "normal": ("routine", "F", [SODIUM, POTASSIUM(4.1, "N", "F"), CREATININE]),
    "normal of a STAT order": ("urgent", "P", [SODIUM, POTASSIUM(4.1, "N", "P")]),
    "critical": ("stat", "F", [SODIUM, POTASSIUM(6.8, "HH", "F"), CREATININE]),
    "preliminary": ("stat", "P", [POTASSIUM(6.9, "HH", "P")]),
    "confirmed": ("stat", "F", [CREATININE, POTASSIUM(6.9, "HH", "F")]),
    "normal final": ("routine", "F", [POTASSIUM(4.2, "N", "F"), SODIUM]),
    "corrected": ("urgent", "C", [SODIUM, POTASSIUM(4.4, "N", "C")]),
    "cancelled": ("routine", "X", ["ST|K^Potassium||haemolysed||||||X"]),
    "second critical": ("stat", "F", ["NM|CA^Calcium||3.6|mmol/L||HH|||F"]),
}


def id_by_time(message, times):
    """For a sender that is shown no id, and writes one message at a time. `times` is {id: milliseconds}."""
    start, end = message.written - CLOCK_ERROR_S, message.answered + CLOCK_ERROR_S
    return min((each for each, ms in times.items() if start <= ms / 1000 <= end), key=times.get, default="")


class System:
    def __init__(self, cluster, user):
        self.user, self.bridges = user, itertools.cycle([Bridge(cluster, name, user) for name in BRIDGES])
        self.busy = threading.RLock()  # It sends one page at a time.

    def write(self, message, alias):
        def attempt():
            with contextlib.suppress(OSError, http.client.HTTPException):
                return self.submit(next(self.bridges), message, alias)

        message.accepted = wait_until(attempt, 180, f"an answer to {message.token}") == "yes"
        message.answered = time.time()

    def report(self, message):
        """It has nothing to add."""


class Laboratory(System):
    """HL7 over MLLP."""

    def __init__(self, cluster):
        super().__init__(cluster, "lab")

    def submit(self, bridge, message, alias):
        _, status, tests = REPORTS[message.report]
        order = message.order.removeprefix("ref-")
        priority = "S" if message.report == "normal of a STAT order" else ""
        values = "".join(f"OBX|{number}|{test}\r" for number, test in enumerate(tests, 1))
        frame = (f"\vMSH|^~\\&|LAB|NORTH|||{time.strftime('%Y%m%d%H%M%S')}||ORU^R01|{message.token}|P|2.5\r"
                 f"PID|1||4711||Doe^Jane\r"
                 f"OBR|1||{order}|CHEM^{message.token}|{priority}|||||||||||{alias}|||||||||{status}\r"
                 f"{values}\x1c\r")
        with socket.create_connection(bridge.endpoint("mllp"), 30) as line:
            line.sendall(frame.encode())
            answer = b""
            while not answer.endswith(b"\x1c\r") and (piece := line.recv(4096)):
                answer += piece
        verdict = re.search(rb"MSA\|(\w+)", answer)
        return verdict and ("yes" if verdict[1] == b"AA" else "no")


class NurseCall(System):
    """WCTP."""

    def __init__(self, cluster):
        super().__init__(cluster, "nurse-call")

    def submit(self, bridge, message, alias):
        priority = {"stat": "HIGH", "urgent": "NORMAL", "routine": "LOW"}[message.lane]
        body = f"""<wctp-Operation wctpVersion="wctp-dtd-v1r3"><wctp-SubmitRequest><wctp-SubmitHeader>
            <wctp-Originator senderID="{self.user}" securityCode="{bridge.token}"/>
            <wctp-MessageControl messageID="{message.token}" deliveryPriority="{priority}"/>
            <wctp-Recipient recipientID="{alias}"/></wctp-SubmitHeader>
            <wctp-Payload><wctp-Alphanumeric>Call {message.token}</wctp-Alphanumeric></wctp-Payload>
            </wctp-SubmitRequest></wctp-Operation>"""
        with contextlib.closing(http.client.HTTPConnection(*bridge.endpoint(), timeout=30)) as line:
            line.request("POST", "/wctp", body, {"Content-Type": "text/xml"})
            response = ElementTree.fromstring(line.getresponse().read())
        if (success := response.find(".//wctp-Success")) is not None:
            message.id = success.text
            return "yes"
        return not response.find(".//wctp-Failure").get("errorCode").startswith("6") and "no"
