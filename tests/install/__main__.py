"""Starts the bare machines of the installation guide, and any others that the arguments name."""
import signal
import sys

from .hospital import new_hospital

for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: sys.exit())
with new_hospital() as hospital:
    hospital.prepare()
    for name in sys.argv[1:]:
        hospital.buy(name)
    for name, machine in hospital.machines.items():
        print(f"{name}: nsenter -t {machine.init} -m -u -i -n -p -r env -i -C /root HOME=/root LANG=C.UTF-8 "
              "bash -l", flush=True)
    signal.pause()
