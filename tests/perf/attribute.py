"""Which stage a function belongs to, and from that: samples of perf and counts of callgrind as stages.

What a function calls counts for its stage, unless that has a stage of its own. Work that no function of the table has asked for, as in the
threads of libraries, counts for the stage of its library.
"""
import collections
import re

# In the order of a message's way. The names are those that survive the compiler's inlining.
STAGES = {
    "gateway in: read, parse, number": ["gateway:on_read", "gateway:wp_client_input", "gateway:wp_client_writable"],
    "gateway: to the shard": ["gateway:wp_gateway_pump", "gateway:pump_all"],
    "fabric: pack, unpack, hand over": ["fabric_turn", "links_flush", "wp_link_flush", "wp_link_send", "wp_link_credit_return"],
    "fabric: ZeroMQ's threads, CURVE, TCP": [],
    "router: decode, check, into the entry": ["wp_reactor_frame", "wp_frame_submit", "wp_shard_entry", "wp_shard_command"],
    "router: Raft, log encode": ["wp_shard_propose", "wp_group_propose", "wp_group_persisted", "wp_group_tick"],
    "router: replicate": ["take_raft", "wp_group_receive", "wp_group_send_messages"],
    "router: synced write": ["rocks_committer_run", "rocks_keeper_run"],
    "router: apply (machine)": ["wp_machine_apply"],
    "router: state written behind": ["rocks_flusher_run", "wp_behind_settle", "rocks_state_commit"],
    "router: RocksDB's flushes, compactions": [],
    "router: answer": ["submit_answer"],
    "router: deliver": ["wp_shard_pump", "wp_shard_appended", "wp_dispatch_tick"],
    "router: acknowledgements": ["frame_ack"],
    "gateway: answer": ["gateway:wp_gateway_answer", "gateway:wp_submits_reply", "gateway:wp_submits_shard_of"],
    "gateway: deliver": ["gateway:wp_gateway_on_deliver", "gateway:wp_gateway_on_deliver_many", "gateway:wp_session_deliver", "gateway:deliver_take"],
    "gateway: acknowledgements": ["gateway:wp_client_acks_send", "gateway:acks_due"],
    "gateway out: write to devices": ["gateway:connection_flush", "gateway:wp_edge_output", "gateway:wp_edge_output_many", "gateway:writer_run"],
    "loops: wait, wake up, rest": ["wp_pace_holds"],
    "other": [],
}
LIBRARIES = {"libzmq": "fabric: ZeroMQ's threads, CURVE, TCP", "librocksdb": "router: RocksDB's flushes, compactions", "libuv": "loops: wait, wake up, rest"}
OTHER = "other"
STAGE_OF = {name: stage for stage, names in STAGES.items() for name in names}
ROUNDS = 60  # until shares of functions that call each other no longer change


def stage_of(program, function):
    function = re.sub(r"\.(isra|part|constprop|cold).*|'\d+$", "", function)
    return STAGE_OF.get(function) or STAGE_OF.get(f"{program}:{function}")


def library_stage(path):
    return next((stage for library, stage in LIBRARIES.items() if library in path), None)


def samples_read(lines):
    """(process id, [(function, file)] from the innermost outwards) for each sample of `perf script -F pid,ip,sym,dso`."""
    pid, frames = None, []
    for line in lines:
        if not line.strip():
            if pid is not None:
                yield pid, frames
            pid, frames = None, []
        elif line[0].isspace() and pid is not None:
            function, _, file = line.split(maxsplit=1)[1].rstrip().rpartition(" (")
            frames.append((function, file.rstrip(")")))
        else:
            pid = int(line.split()[0])
    if pid is not None:
        yield pid, frames


def samples_attribute(lines, programs):
    """Samples by stage; `programs`: "router" or "gateway" by process id. Others are left out."""
    found = collections.Counter()
    for pid, frames in samples_read(lines):
        if pid in programs:
            named = (stage_of(programs[pid], function) for function, _ in frames)
            borrowed = (library_stage(file) for _, file in frames)
            found[next(filter(None, named), None) or next(filter(None, borrowed), OTHER)] += 1
    return found


class Calls:
    """What a callgrind file says: own cost of each function, what it cost its callers, how often each name was called."""

    def __init__(self, lines):
        self.own, self.counts = collections.Counter(), collections.Counter()
        self.callers = collections.defaultdict(collections.Counter)
        names, here, there, called = {}, {"ob": "", "fn": ""}, {}, False
        for line in lines:
            field, _, value = line.rstrip("\n").partition("=")
            if field in ("ob", "fn", "cob", "cfn"):
                kind = field[-2:]
                number, _, name = value.partition(" ")
                name = names.setdefault((kind, number), name)
                if field[0] == "c":
                    there[kind] = name
                else:
                    here[kind] = name
            elif field == "calls":
                called = True
                self.counts[there["fn"]] += int(value.split()[0])
            elif line[:1] in "0123456789+-*" and " " in line:
                cost, caller = int(line.split()[1]), (here["ob"], here["fn"])
                if called:
                    self.callers[there.get("ob", here["ob"]), there["fn"]][caller] += cost
                    there, called = {}, False
                else:
                    self.own[caller] += cost


def calls_attribute(calls, program):
    """Instructions by stage. A function without a stage shares its cost among its callers, as they have caused it."""
    shares = {function: {stage_of(program, function[1]) or OTHER: 1.0} for function in set(calls.own) | set(calls.callers)}
    fixed = {function for function in shares if stage_of(program, function[1])}
    for _ in range(ROUNDS):
        for function, callers in calls.callers.items():
            total = sum(cost for caller, cost in callers.items() if caller != function)
            if function in fixed or total == 0:
                continue
            share = collections.Counter()
            for caller, cost in callers.items():
                for stage, part in shares.get(caller, {OTHER: 1.0}).items() if caller != function else ():
                    share[stage] += part * cost / total
            shares[function] = share
        for function, share in shares.items():
            borrowed = library_stage(function[0])
            if borrowed and share.get(OTHER) and function not in fixed:
                share[borrowed] = share.get(borrowed, 0) + share.pop(OTHER)
    found = collections.Counter()
    for function, cost in calls.own.items():
        for stage, part in shares[function].items():
            found[stage] += cost * part
    return found
