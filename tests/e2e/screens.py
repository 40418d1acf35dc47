"""What a device shows, in a form that another device of the same person can be compared with.

It leaves out only what docs/operator/history.md says that a new device does not get.
"""

SHOWN = ("id", "from", "mine", "text", "lane", "status", "caution", "reactions", "photo", "signed", "notice")
WORK = ("open", "finished", "untaken", "actions", "alert", "forwarded_by", "hand_over")


def row_of(message, ids):
    row = {member: message[member] for member in SHOWN if member in message}
    row["unread"] = message["state"] == "new"
    row["page"] = ids.get(message.get("page_key"))
    row["work"] = {member: value for member, value in message.get("work", {}).items() if member in WORK}
    if "change" in message:  # Each device makes its own line for a group's change.
        row["id"] = message["text"]
    if "recalled" in message:  # A marker is a page only where somebody may have acted on it.
        row["lane"] = row["page"] = None
        row["work"] = row["work"].get("open") and row["work"]
    if role_of(message):  # The device that took the role shows its notice quietly.
        row["lane"] = None
    is_systems_page = message["sealing"] == "gateway" and message["lane"] != "stat"
    row["was_passed"] = is_systems_page and "passed_to" in message
    if row.get("status", {}).get("note", "").startswith("read by"):
        row["status"] = {member: value for member, value in row["status"].items() if member != "note"}
    return row


def role_of(message):
    service = message.get("service", {})
    return service.get("kind") in ("role", "role-ended") and service["role"]


def is_kept(message, chat, rows):
    if role := role_of(message):
        return message is [row for row in rows if role_of(row) == role][-1]
    if "change" in message:
        return chat["group"].get("member")
    return message.get("recalled", {}).get("outcome") != "cancelled"


def screens_of(ask):
    """`ask(do, **members)` returns an agent's reply. Each value is a list in the order of its screen."""
    chats = {}
    for chat in ask("chats")["chats"]:
        found, before = [], {}
        while messages := ask("messages", chat=chat["chat"], count=1000, **before)["messages"]:
            found, before = messages + found, {"before": messages[0]["key"]}
        found.sort(key=lambda row: (row["order"], row["from"], row["key"]))
        chats[chat["chat"]] = [row for row in found if is_kept(row, chat, found)]
    ids = {row["key"]: row["id"] for rows in chats.values() for row in rows}
    screens = {chat: [row_of(row, ids) for row in rows] for chat, rows in chats.items()}
    overview = ask("overview")
    screens["open pages"] = [{"id": page["id"], "unread": page["unread"]} for page in overview["pages"]]
    screens["chats"] = [
        {"id": chat["chat"], "unread": chat["unread"], "is_marker": "recalled" in chat["last"]}
        for chat in overview["chats"] if chat.get("group", {}).get("member", True)]
    return screens


def differences(old, new):
    """A sentence for each way in which two results of screens_of differ."""
    found = []
    for screen in sorted(old.keys() | new.keys()):
        had, has = ({row["id"]: row for row in each.get(screen, [])} for each in (old, new))
        for name in [name for name, row in has.items() if row.get("is_marker")]:
            del has[name]  # A page that was recalled unread is a marker in its conversation.
            had.pop(name, None)
        for name in (name for name in had if name in has and had[name].get("was_passed")):
            has[name] = has[name] | {member: had[name][member] for member in ("was_passed", "status", "work")}
        found += [f"{screen} lacks {had[name]}" for name in had if name not in has]
        found += [f"{screen} also has {has[name]}" for name in has if name not in had]
        for name in (name for name in had if name in has):
            found += [f"{screen}: {member} of {had[name].get('text', name)!r} is {has[name].get(member)}, "
                      f"not {had[name].get(member)}" for member in sorted(had[name].keys() | has[name].keys())
                      if had[name].get(member) != has[name].get(member)]
        if [name for name in had if name in has] != [name for name in has if name in had]:
            found.append(f"{screen} is in another order")
    return found
