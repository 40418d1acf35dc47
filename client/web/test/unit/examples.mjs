// Messages and conversations as the device reports them (src/device/api.ts). Each test overrides what it is about.

/** Times are on this day, in the local zone. */
export const at = (hours, minutes = 0, daysAgo = 0) => new Date(2026, 2, 10 - daysAgo, hours, minutes).getTime();

/** For `setClockOffset`, which makes it noon on that day. */
export const OFFSET_TO_NOON = at(12) - Date.now();

export const incoming = (members) => ({
  key: 1,
  id: "id",
  chat: "@alice",
  from: "alice",
  from_name: "Alice Ng",
  mine: false,
  text: "Bed 4 has chest pain",
  written: at(9),
  time: at(9),
  lane: "routine",
  sealing: "device",
  state: "read",
  ...members,
});

export const outgoing = (members) => incoming({ from: "me", from_name: "Me", mine: true, state: "sent", ...members });

/** An incoming STAT that awaits the user's answer. */
export const stat = (members) =>
  incoming({ lane: "stat", work: { open: true, untaken: true, actions: ["take", "cant"], alert: "answer" }, ...members });

/** A conversation that ends with the message `last`. */
export const chat = (last, members) => ({ chat: last.chat, unread: 0, last, ...members });

/** A recipient of the user's message. The username is the name in lower case. */
export const member = (name, state, members) => ({ person: name.toLowerCase(), name, state, time: at(9, 1), ...members });
