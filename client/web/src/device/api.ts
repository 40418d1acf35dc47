// The requests that the screens use, with the shapes of docs/reference/agent.md.

export type Lane = "routine" | "urgent" | "stat";
export type Progress = "waiting" | "sent" | "delivered" | "read" | "expired" | "refused";

export interface State extends Profile {
  enrolled: boolean;
  user: string;
  device: string;
  online: boolean;
  why: string;
  waiting: number;
  waiting_stat: number;
  waiting_pages: number;
  /** Absent while the store is closed. */
  teams?: string[];
  unread: number;
  locked: boolean;
  pin: boolean;
  pin_required: boolean;
  pin_length_min: number;
  idle_lock_s: number;
  keep_days?: number;
  /** The authenticator's credential, if a face or finger unlocks. */
  biometric?: string;
  refused: string;
  obstacle?: "unknown-device" | "held" | "share-lost" | "version" | "feature-level";
  epoch?: number;
  clock_offset: number;
  /** When this shift device ends. A personal device has none. */
  until?: number;
  /** How many warnings of `until` are due, and whether it has passed. */
  ending?: number;
  ended?: boolean;
  /** Sessions on other shared devices can be ended from this one. */
  manages_sessions?: boolean;
  /** The site's policies. Each is absent while it is off. */
  history_hours?: number;
  shift_hours?: number;
  /** A new device is loading its history, which ends at `replay_until`. */
  replaying?: boolean;
  replay_until?: number;
}

export interface SignIn {
  device: string;
  id: string;
  began: number;
  ended?: number;
  shared: boolean;
  current: boolean;
}

/** What a device has yet to send: messages, and other things such as Takes and read marks. */
export interface Unsent {
  unsent: number;
  unreported: number;
}

export interface Profile {
  name?: string;
  title?: string;
  department?: string;
  phone?: string;
  /** Their shift has ended, and they have no other phone. */
  signed_out?: boolean;
  off_duty?: boolean;
  off_duty_until?: number;
  cover?: string;
  cover_name?: string;
}

export interface Status {
  code: string;
  text: string;
  /** The end of `text`, if that is a name. */
  name?: string;
  note?: string;
  failed?: boolean;
}

export interface Member extends Person {
  state: Progress;
  status?: Status;
  time: number;
  error?: string;
}

export interface Person {
  person: string;
  name?: string;
}

/** Who has a page. Unless it is `current`, there may be more. */
export interface PageList {
  people: (Person & { awaited?: boolean; mine?: boolean })[];
  current: boolean;
}

export interface Reachability extends Person {
  phone?: string;
  warning?: "no-device" | "locked" | "unreachable" | "unknown";
  signed_out?: boolean;
  off_duty?: boolean;
}

export type GroupMember = Profile & { user: string; owner: boolean };

export interface Group {
  id: string;
  /** The name, or the other members' names until this device learns it. */
  title: string;
  named: boolean;
  member: boolean;
  owner: boolean;
  members: number;
  people?: GroupMember[];
}

/** A page's text, as its sender first wrote it or has corrected it. `key` is that of the page or the correction. */
export interface Heading {
  key: number;
  text: string;
  time: number;
}

/** Without `key`, the quoted message is not on this device. */
export interface Quote {
  from: string;
  from_name?: string;
  key?: number;
  text?: string;
  mine?: boolean;
  cut?: boolean;
  /** It only names the page, and its writer chose no quotation. */
  implied?: boolean;
  photo?: boolean;
  recalled?: boolean;
  withdrawn?: boolean;
  unauthenticated?: boolean;
  caution?: Message["caution"];
  heading?: Message["heading"];
}

/** What a page asks of this user. */
export interface Work {
  open?: boolean;
  finished?: boolean;
  untaken?: boolean;
  /** It is a team's recent STAT that another member has taken, and this user has not opened. */
  unseen?: boolean;
  actions: ("take" | "cant" | "forward" | "finish" | "hide" | "reopen")[];
  alert?: "answer" | "call" | "changed";
  forwarded_by?: Person;
  /** The user has forwarded their own part, and the new person does not have it yet. */
  passing_on?: boolean;
  hand_over?: "forward" | "answer" | "confirm" | "follow";
  call?: Peer;
  version: number;
  side: "asker" | "answerer";
  needs_me?: boolean;
  /** Somebody has answered without Take or Done. */
  answered?: boolean;
  settled?: boolean;
  /** The user has to answer an Urgent text on this routine page. */
  pressed?: boolean;
  can_thank?: boolean;
  too_late?: string;
  progress?: { stage: "sent" | "delivered" | "seen"; time: number; by?: Peer };
  /** The text that came with a Can't. */
  reason?: string;
  handed_over?: boolean;
  had_by?: Person;
  /** The next text is urgent, unless the user says otherwise. */
  starts_urgent?: boolean;
  /** The user has to say whether the next text is urgent. */
  chooses_manner?: boolean;
  take_optional?: boolean;
  /** The other side has not opened the user's text of `time`. */
  not_seen?: { time: number; by?: Peer };
  /** Why the user has to choose somebody. */
  came_back?: "declined" | "gone" | "not_taken_over";
  /** The key of the present heading. A text or act names the one that the user saw when she began. */
  heading?: number;
  /** The user has acted on an earlier heading, and has yet to open the correction. */
  owes_correction?: boolean;
  /** Without this, Correct recalls the page and sends a new one. */
  corrects_in_place?: boolean;
  untracked?: boolean;
  full?: boolean;
  /** The page has not accepted a text or act of the user's. */
  refused?: boolean;
  /** A text on this untracked or full page starts a new page to this peer. */
  continues_to?: Peer;
}

export interface Message {
  key: number;
  id: string;
  chat: string;
  from: string;
  from_name?: string;
  mine: boolean;
  text: string;
  photo?: { width: number; height: number };
  written: number;
  /** When the cluster accepted it; for the user's own message, when it was written. */
  time: number;
  received?: number;
  order: number;
  /** It lies unread with this person, who has signed out. */
  signed_out?: Person;
  status?: Status;
  caution?: { code: "written" | "check" | "passed"; text: string; time?: number };
  /** A page has `work`, a reply to one has `page_key`, and chat has neither. */
  work?: Work;
  page_key?: number;
  /** Of a reply that a search has found. */
  page_text?: string;
  /** Of a page in the overview. */
  unread?: number;
  last_reply?: Message;
  /** The latest that the sender of an open page has added to it. */
  follow_up?: Message;
  urgent_reply?: boolean;
  lane: Lane;
  sealing: "device" | "gateway" | "plain";
  state: Progress | "new" | "unreadable";
  error?: string;
  notice?: string;
  people?: Member[];
  new?: boolean;
  changed?: boolean;
  unauthenticated?: boolean;
  replaced?: boolean;
  non_member?: boolean;
  quote?: Quote;
  /** Who has given it a thumbs-up, and whether the user may. */
  reactions?: (Person & { mine?: boolean; sending?: boolean })[];
  reactable?: boolean;
  to_be_answered?: boolean;
  /** A forward of this chat message is a new page that quotes it. */
  forwards_as_page?: boolean;
  /** It is urgent, to a group, and no page. */
  announcement?: boolean;
  correctable?: boolean;
  /** Of a corrected page: the headings before `text`, oldest first. */
  headings?: Heading[];
  /** This reply replaced its page's heading. */
  correction?: boolean;
  /** The earlier heading to which this reply belongs, or which it is. Without `key`, that is not on this device. */
  heading?: { key?: number; text: string };
  /** Its writer had not seen the text of `key`, or had lost the race for the page. */
  crossed?: { note: string; key?: number };
  /** Its page has refused it, and it can be sent as a new page. */
  can_continue?: boolean;
  /** When a page that was raised again after a restore was first sent. */
  first_sent?: number;
  /** The page with which release 0.6.0 has corrected this one. */
  corrected_by?: { key?: number };
  forwarded_to?: Person[];
  passed_by?: Person;
  /** It is an unproven copy in the place of the service's notice. */
  announced?: boolean;
  /** Who has not opened the page or its follow-up, or has not taken its forward, in time. */
  unopened?: Peer;
  returned?: Peer;
  closed?: { by?: "sender" };
  unreached?: boolean;
  recalled?: object;
  withdrawn?: { reason: "recalled" | "cancelled" | "replaced" };
  cover?: { sender: Peer; to: Peer; time: number; followed?: boolean; later?: boolean };
  /** The same system has issued a later report of its order. */
  has_later_report?: boolean;
  addressed?: Peer;
  as_cover?: boolean;
  service?:
    | { kind: "role" | "role-ended" | "message"; role: Peer; until?: number; sender?: Peer }
    | { kind: "unreached" | "flood" | "message"; sender: Peer; to?: Peer; time?: number }
    // The device wrote these, and `text` says what a restore has changed.
    | { kind: "role-ended"; role: Peer; sender?: undefined; restored: true }
    | { kind: "duty"; sender?: undefined; restored: true };
  group?: Group;
  /** It is a line about the group's members, and `text` is its sentence. */
  change?: string;
}

export type Page = Message & { work: Work };

/** `chat` is `@user`, `#team` or `%role`. */
export interface Peer extends Profile {
  chat: string;
  group?: Group;
}

export interface Role extends Peer {
  holder?: Person;
  /** When the holder next changes. */
  until?: number;
  mine: boolean;
  eligible?: boolean;
  next?: Person;
  candidates?: Person[];
}

export interface Chat extends Peer {
  unread: number;
  changed?: boolean;
  reused?: number;
  pinned?: boolean;
  muted_until?: number;
  last: Message;
}

/** A chat in the list. A pinned one stays there without any message. */
export type ChatRow = Omit<Chat, "last"> & { last?: Message };

export interface Overview {
  pages: Page[];
  more?: boolean;
  chats: Chat[];
  empty_pinned: ChatRow[];
  delayed?: Message[];
  /** The history is left out, because it is still loading (replay.ts). */
  replaying?: boolean;
}

export interface PushStatus {
  state: "unconfigured" | "off" | "denied" | "on" | "gone" | "refused" | "unreachable";
  testing?: boolean;
  server_key?: string;
}

/** The numbers from which the user is called about a STAT. */
export interface Callers {
  numbers: string[];
  /** One of them has not been dismissed. */
  new: boolean;
}

export interface Contact extends Profile {
  user: string;
  safety: string;
  verified: boolean;
  changed: boolean;
}

export interface Directory {
  people: (Profile & { user: string; reachable: boolean; similar?: boolean })[];
  teams: { team: string; name?: string; members: number; phone?: string }[];
  roles: Role[];
  more: boolean;
  partial: boolean;
}

/** Which part a forward passes on. */
export type Passing = "own_part" | "add" | "instead" | "for_asker";

export type Manner = "normal" | "urgent" | "quiet";

/** Somebody on a page's other side who may not read a reply. */
export type Away = Peer & { reason: "gone" | "left_role"; holder?: Peer };

type Nothing = Record<string, never>;

/** Each request's members and its reply. */
export interface Requests {
  state: [Nothing, State];
  link: [{ link: string }, { user: string; connect: string }];
  enrol: [{ link: string; pin?: string; shared?: true }, unknown];
  "sign-ins": [Nothing, { sign_ins: SignIn[] }];
  "end-session": [{ device: string; id: string; missing: boolean }, Nothing];
  extend: [{ link: string }, Nothing];
  "sign-out": [{ discard: boolean; only_here: boolean }, Unsent & { connect?: string }];
  unlock: [{ pin?: string; secret?: string; check: true }, unknown];
  biometric: [{ pin: string; credential: string; secret: string } | Nothing, unknown];
  pin: [{ old?: string; new: string }, unknown];
  chats: [Nothing, { chats: Chat[] }];
  overview: [Nothing, Overview];
  pages: [{ before?: number; count: number }, { pages: Page[] }];
  page: [
    { key: number },
    { page: Page; replies: Message[]; later_reports: Message[]; to: Peer[]; also?: Peer[]; list?: PageList; away?: Away[] },
  ];
  details: [{ key: number }, { message: Message; reasons: string[]; history: { text: string; time: number }[] }];
  take: [{ key: number; heading?: number }, unknown];
  cant: [{ key: number; heading?: number; text?: string }, unknown];
  thank: [{ key: number; heading?: number }, unknown];
  finish: [{ key: number; heading?: number; version: number; text?: string; photo?: string; manner?: Manner; ends_draft?: true }, unknown];
  hide: [{ key: number; heading?: number }, unknown];
  dismiss: [{ key: number }, unknown];
  recall: [{ key: number }, unknown];
  previewed: [{ key: number }, unknown];
  duty: [{ off_duty: boolean; cover?: string; until?: number }, unknown];
  drafts: [Nothing, { chats: string[]; pages?: number[] }];
  draft: [{ chat?: string; page?: number; draft?: object | null; photo?: string }, { draft?: object; photo?: string }];
  profile: [{ user: string }, Profile];
  callers: [{ dismiss?: true; refresh?: true }, Callers];
  push: [{ subscription?: unknown; app?: string; denied?: boolean; test?: true; delay?: number }, PushStatus];
  messages: [{ chat: string; before?: number; count: number; replies?: false }, { messages: Message[] }];
  message: [{ id: string }, { message: Message }];
  send: [
    {
      to?: string;
      team?: string;
      as_page?: true;
      announce?: true;
      text: string;
      lane?: Lane;
      photo?: string;
      more_photos?: string[];
      page?: number;
      heading?: number;
      quiet?: boolean;
      manner?: Manner;
      ends_draft?: true;
      reply_to?: number;
      utc_offset?: number;
    },
    { message: Message },
  ];
  continue: [{ key: number; utc_offset: number }, { message: Message }];
  correct: [{ key: number; text: string; photo?: string }, { message: Message }];
  forward: [
    {
      key: number;
      heading?: number;
      to: string;
      text?: string;
      instead?: boolean;
      as?: Passing;
      hand_over?: true;
      as_page?: boolean;
      utc_offset?: number;
    },
    { message: Message },
  ];
  plain: [{ id: string }, unknown];
  photo: [{ key: number }, { data: string }];
  read: [{ chat: string; keys: number[] } | { chat: string; skipped: true; until?: number }, unknown];
  react: [{ key: number; remove: boolean }, unknown];
  preference: [{ chat: string; pinned?: boolean; muted_until?: number }, unknown];
  delete: [{ chat: string; keep_open?: true }, { waiting: number; open?: boolean }];
  search: [{ text: string; count: number }, { messages: Message[] }];
  direct: [{ user?: string; device?: string; signal?: string; open?: boolean; frame?: string }, { devices?: number }];
  directory: [{ text: string; count: number }, Directory];
  group: [
    { action?: "create" | "add" | "remove" | "owner" | "leave"; group?: string; name?: string; users?: string[] },
    { chat: string; group: Group },
  ];
  groups: [Nothing, { groups: Group[] }];
  role: [{ role: string; take?: true; holder?: string; until?: number }, Role];
  roles: [{ after?: string }, { roles: Role[]; partial: boolean; next?: string }];
  reach: [{ users: string[] }, { people: Reachability[] }];
  steps: [{ role?: string }, { steps: Peer[] }];
  plan: [{ chat: string }, { people: (Person & { text: boolean })[] }];
  contacts: [Nothing, { contacts: Contact[] }];
  verify: [{ user: string; verified: boolean; safety: string }, unknown];
}

export const isPage = (message: Message): message is Page => message.work !== undefined;
export const offers = ({ work }: Message, action: Work["actions"][number]): boolean => work?.actions.includes(action) === true;
export const isUnread = (message: Message): boolean => message.state === "new" || message.new === true;

/** Changes with a message's content, which a correction, or an authentic or a readable copy, can replace. */
export const versionOf = ({ key, id, state, replaced, headings }: Message): string =>
  [key, id, state === "unreadable", replaced, headings?.length].join();
