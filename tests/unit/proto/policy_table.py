"""A new policy compiles with one row and its protobuf field, and not if anything is left out.

Usage: policy_table.py CC PROTOC_C
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]
ROW = 'X(PROBE, probe, WP_FEATURE_LEVEL_MAX + 1, NUMBER(5, 1, 9), SHARDS(probe), "help")'
# The row, the message that gains the field, and a part of the compiler's error.
CASES = [
    (ROW, "CommandLimits", None),
    (ROW.replace("SHARDS", "DEVICES"), "PrekeysState", None),
    (ROW.replace("SHARDS", "GATEWAYS"), "AttachReply", None),
    (ROW, None, "no member named"),
    (ROW.replace("SHARDS", "GATEWAYS"), None, "no member named"),
    ("", "CommandLimits", "missing-field-initializers"),
    ("", "PrekeysState", "missing-field-initializers"),
    (ROW.replace("SHARDS(probe)", "ROUTERS"), "CommandLimits", "missing-field-initializers"),
    (ROW.replace("WP_FEATURE_LEVEL_MAX + 1, ", ""), "CommandLimits", "arguments"),
    (ROW.replace("SHARDS(probe)", ""), None, "probe: a column is empty"),
    (ROW.replace("help", ""), "CommandLimits", "probe: a column is empty"),
    (ROW.replace("+ 1", "+ 2"), "CommandLimits", "probe: no such feature level"),
    (ROW.replace("(5,", "(10,"), "CommandLimits", "probe: the default is not"),
    (ROW.replace("(5,", "(2 * 3,"), "CommandLimits", "expected"),
    (ROW.replace("9)", "1ull << 32)"), "CommandLimits", "probe cannot hold"),
    (ROW.replace("NUMBER(5, 1, 9)", "USER"), "CommandLimits", "probe cannot hold"),
]


def main(compiler: str, protoc: str) -> None:
    for row, message, error in CASES:
        with tempfile.TemporaryDirectory() as tree:
            proto = pathlib.Path(tree, "proto")
            shutil.copytree(ROOT / "proto", proto)
            table, schemas, head = proto / "policy.h", list(proto.glob("*.proto")), f"message {message} {{"
            table.write_text(table.read_text().replace("X(LATE_DEVICE,", f"{row} X(LATE_DEVICE,"))
            for schema in schemas:
                schema.write_text(schema.read_text().replace(head, head + " uint32 probe = 999;"))
            subprocess.run([protoc, f"-I{proto}", f"--c_out={proto}", *schemas], check=True)
            flags = ["-fsyntax-only", "-D_GNU_SOURCE", f"-I{tree}", f"-I{proto}", f"-I{ROOT}"]
            done = subprocess.run([compiler, *flags, proto / "policy.c"], capture_output=True, text=True)
        report = f"{row} with a field in {message}:\n{done.stderr}"
        assert (done.returncode == 0) == (error is None), report
        assert error is None or error in done.stderr, report


if __name__ == "__main__":
    main(*sys.argv[1:])
