/* Seeded bugs: deliberate faults that a test must find (docs/developer/testing.md, "Seeded bugs").
 *
 * In the product WP_BUG is the constant 0, so the compiler removes every one of them. */
#ifndef WP_BASE_BUG_H
#define WP_BASE_BUG_H

/* A row has the bug's name, its number and what goes wrong. Code names a bug with WP_BUG_IS; only files of
 * release 0.1.0 compare WP_BUG with its number. The build fails if two bugs share a number, or one has no
 * test. CMake and tests/sim/find_bugs read the rows, so each stays on one line. */
#define WP_BUG_TABLE(X)                                                                                      \
    /* The store. */                                                                                         \
    X(COMPLETION_BEFORE_SYNC, 1, "a log write completes before it is synced")                                \
    X(SYNC_ERROR_IGNORED, 2, "the error of a synced write is ignored")                                       \
    X(CHECKSUM_IGNORED, 3, "a record's checksum is not checked")                                             \
    X(SNAPSHOT_LACKS_MEMBERSHIP, 4, "a snapshot lacks the row of the group's membership")                    \
    X(INSTALL_WITHOUT_MARKER, 5, "a snapshot is installed without its marker")                               \
    /* Raft, leases and the meta group. */                                                                   \
    X(VOTE_NOT_STORED, 10, "a vote is not stored")                                                           \
    X(APPLY_BEFORE_COMMIT, 11, "an entry is applied before it is committed")                                 \
    X(COMMIT_INDEX_GOES_BACK, 12, "the commit index may go back")                                            \
    X(OLD_WRITE_COMPLETES_NEW, 13, "an older write completes a newer one")                                   \
    X(DURABLE_BEFORE_SYNC, 14, "an entry counts as durable before it is synced")                             \
    X(APPLY_BEFORE_DURABLE, 15, "an entry is applied before it is durable locally")                          \
    X(HARD_STATE_NOT_AWAITED, 16, "a replica goes on before its hard state is written")                      \
    X(CONFIGURATION_INSIDE_BATCH, 17, "a configuration change is not first in its batch")                    \
    X(STALE_REJECTION_TRUSTED, 18, "a leader trusts a stale rejection")                                      \
    X(SOLE_VOTER_KEEPS_TERM, 19, "a sole voter starts in the term that it finds")                            \
    X(LEASE_FROM_RECEIPT, 20, "a leader's lease counts from the time of receipt")                            \
    X(VOTE_AFTER_LOSS, 21, "a replica votes after losing acknowledged entries")                              \
    X(OLD_TERM_COMMITTED, 22, "old terms' entries commit by counting (Raft, figure 8)")                      \
    X(LEASE_FROM_ANSWER, 40, "a gateway's lease counts from the answer")                                     \
    X(OLD_GATEWAY_LIST_WINS, 69, "an older gateway list replaces a newer one")                               \
    X(REPLICATION_NOT_STORED, 102, "a raised replication factor is not stored")                              \
    /* Mailboxes and delivery. */                                                                            \
    X(DUPLICATE_WINDOW_NOT_STORED, 30, "the duplicate window is not stored")                                 \
    X(EXPIRY_DEPENDS_ON_LANE, 31, "messages of higher lanes expire early")                                   \
    X(CURSOR_GOES_BACK, 32, "a late acknowledgement moves the cursor back")                                  \
    X(FIRST_DEVICE_DROPS_MESSAGE, 33, "a message is dropped once one device has it")                         \
    X(OLD_ATTACHMENT_SUBMITS, 34, "an older attachment still submits")                                       \
    X(UNSENT_COUNTS_AS_RESENT, 35, "a message that was never sent counts as resent")                         \
    X(ATTACH_EPOCH_RESTARTS, 36, "attach epochs begin anew")                                                 \
    X(INDEX_ROW_STAYS, 37, "the index row of a removed message stays")                                       \
    X(TIME_GOES_BACK, 38, "leader time runs backwards")                                                      \
    X(SET_ASIDE_DELETES, 39, "setting a message aside deletes it")                                           \
    X(RECEIPT_PER_DEVICE, 43, "each device makes a receipt")                                                 \
    X(LIMITS_NOT_STORED, 46, "limits are not stored")                                                        \
    X(LEVEL_NOT_STORED, 56, "the feature level is not stored")                                               \
    X(NOTICE_ENDS_TWICE, 57, "a notice of a lost message ends a second time")                                \
    X(SEALING_NOT_STORED, 66, "a message's sealing is not stored")                                           \
    X(REFUSALS_NOT_STORED, 68, "refused publishes are not stored")                                           \
    X(STAT_WITHOUT_RESERVE, 74, "a full mailbox has no reserve for a STAT")                                  \
    X(WAKE_UP_NOT_STORED, 85, "the outcome of a wake-up is not stored")                                      \
    X(LOWEST_SHARD_SERVED_FIRST, 115, "the lowest shard gets a link's credit first")                         \
    X(OWN_MESSAGE_SETTLED_FOR_ALL, 120, "a message to oneself is settled for all devices")                   \
    X(PUBACK_COVERS_UNSENT, 121, "a PUBACK covers a receipt that was not sent")                              \
    X(BATCH_TAKES_ANY_RECEIPT, 122, "a batch takes receipts of any state")                                   \
    X(THROTTLE_NEVER_LAPSES, 130, "a throttle's rate never lapses")                                          \
    X(STAT_THROTTLED, 131, "a STAT is throttled with urgent messages")                                       \
    /* Teams, groups and the outbox. */                                                                      \
    X(OUTBOX_ITEM_APPLIED_TWICE, 41, "a repeated outbox item is applied again")                              \
    X(OUTBOX_TAKEN_NOT_STORED, 42, "what was taken of an outbox is not stored")                              \
    X(FORMER_MEMBER_SERVED, 44, "members of an earlier epoch get a team's message")                          \
    X(WATERMARK_NOT_STORED, 45, "the outbox watermark is not stored")                                        \
    X(SHARED_BODY_GOES_EARLY, 47, "a shared body is deleted with its first copy")                            \
    X(SHARED_BODY_STAYS, 48, "a shared body is never deleted")                                               \
    X(SHARED_INDEX_KEEPS_ROW, 230, "a shared index record keeps a row that has left")                        \
    X(PACK_INDEX_KEEPS_ROW, 427, "the index of a pack keeps a row that has left")                            \
    X(PACK_LOSES_WAITING_TEXT, 428, "a pack is rewritten without a message that still waits")                \
    X(RECEIPT_NAMES_ONE_MEMBER, 231, "only the first member in a receipt is reported")                       \
    X(BODY_NUMBER_REUSED, 49, "the numbers of shared bodies are used again")                                 \
    X(UNREADABLE_COPY_QUEUED, 52, "members get copies that they cannot read")                                \
    X(PART_GOES_TO_ALL_MEMBERS, 55, "each part of a team's message goes to all members")                     \
    X(OUTBOX_AGREEMENT_SKIPPED, 86, "a new epoch skips the outbox agreement")                                \
    X(STALE_MEMBER_COUNTS_AS_SERVED, 125, "a member with stale devices counts as served")                    \
    X(COPIES_REPEAT_AFTER_ATTACH, 126, "copies are deduplicated only within an attachment")                  \
    X(REMOVED_MEMBER_SERVED, 135, "a removed member still gets a group's messages")                          \
    X(STAT_FOLLOWS_NEW_MEMBER, 136, "an open STAT follows a new member of a group")                          \
    X(OWNER_NOT_STORED, 137, "a group's new owner is not stored")                                            \
    X(LEAVER_STAYS_IN_GROUPS, 138, "a leaver stays in their groups")                                         \
    X(GROUP_REQUEST_APPLIED_TWICE, 139, "a repeated request to a group is applied again")                    \
    X(TEAM_PHONE_NOT_STORED, 185, "a team's telephone number is not stored")                                 \
    /* Users and devices. */                                                                                 \
    X(ONE_TIME_KEY_REUSED, 50, "a one-time key that is uploaded again is taken")                             \
    X(TOKEN_REUSED, 51, "a token opens many connections")                                                    \
    X(LOCK_NOT_STORED, 53, "a device's lock is not stored")                                                  \
    X(GRANT_USE_NOT_STORED, 54, "the use of a grant is not stored")                                          \
    X(LEAVER_WITHOUT_RECEIPTS, 58, "deactivation drops messages without a receipt")                          \
    X(TEAM_MESSAGE_TO_REUSED_NAME, 59, "a team's message reaches the next holder of a name")                 \
    X(REPLACED_DEVICE_NOT_STORED, 67, "the device that a grant replaces is not stored")                      \
    X(PROFILE_NOT_STORED, 71, "a profile is not stored")                                                     \
    X(JOURNAL_COUNTER_NOT_STORED, 88, "the journal's counter is not stored")                                 \
    X(RELEASE_UNLOCKS, 89, "a release also unlocks a device")                                                \
    X(VOID_LINK_NOT_STORED, 100, "the voiding of a link is not stored")                                      \
    X(REVOCATION_NOT_STORED, 101, "the revocation of issuers is not stored")                                 \
    X(SHARE_LOSS_NOT_STORED, 105, "the loss of a key share is not stored")                                   \
    X(DIRECTORY_KEY_NOT_STORED, 110, "a user's directory key is not stored")                                 \
    X(RETURN_UNDOES_LOCK, 111, "a leaver's return undoes the help desk's lock")                              \
    X(HELPDESK_WIPES_ALONE, 255, "two logins of the help desk complete a wipe")                              \
    /* Encryption. */                                                                                        \
    X(MESSAGE_KEY_REUSED, 60, "one message key encrypts every message")                                      \
    X(LATE_MESSAGE_OPENS_TWICE, 61, "a message that came late decrypts again")                               \
    X(KEY_NOT_BOUND_TO_MESSAGE, 62, "nothing ties a key to its message")                                     \
    X(SKIPPED_KEYS_NOT_STORED, 63, "skipped message keys are not stored")                                    \
    X(FAILURE_CHANGES_SESSION, 64, "a message that does not decrypt changes the session")                    \
    X(SESSION_START_REPLAYED, 65, "the start of a session is accepted again")                                \
    /* Paging. */                                                                                            \
    X(ALARM_REPEATED, 80, "a deadline raises the alarm again")                                               \
    X(DEADLINE_EARLY, 81, "a deadline fires early")                                                          \
    X(LAST_RESORT_SKIPPED, 90, "the last resort is notified only if there is no other cover")                \
    X(UNNAMED_COVER_CALLED, 92, "a person without a cover is covered by somebody whom nobody named")         \
    X(DISPLAY_SETTLES_STAT, 91, "a ward display settles a STAT for people")                                  \
    X(RECALL_STAYS_AT_HOME, 147, "other shards ignore a recall")                                             \
    X(ALERT_PAGE_NOT_STORED, 148, "the page of an alert key is not stored")                                  \
    X(REPLACEMENT_RESTARTS_WAIT, 149, "each replacement has a deadline of its own")                          \
    X(LAST_ARRIVAL_WINS, 150, "of two pages with one key, the last to arrive wins")                          \
    X(REPLACEMENT_SKIPS_READERS, 195, "a replacement does not go to those who had the earlier text")         \
    X(OWNER_NOT_AWAITED, 196, "a correction ends before it has reached whoever acknowledged")                \
    X(FORWARD_NOT_JOINED, 197, "the shard of somebody who was forwarded a page does not join it")            \
    X(ROLE_STEP_EARLY, 155, "a role's step fires early")                                                     \
    X(ROLE_STEP_REPEATED, 156, "a role's first step fires twice")                                            \
    X(PART_GOES_TO_NEW_DEVICE, 157, "a held part goes to another device of the same name")                   \
    X(LATER_PARTS_RELEASED, 158, "the parts of later steps are released with the first")                     \
    X(STEPS_OUTLAST_ANSWER, 159, "a role's steps go on after the acknowledgement")                           \
    X(PARTS_OUTLIVE_PAGE, 160, "held parts outlive the page")                                                \
    X(HAND_OVER_STOPS_DEADLINE, 161, "a hand-over stops the deadline")                                       \
    X(VACANT_DURING_HAND_OVER, 162, "a role counts as vacant during a hand-over")                            \
    X(OVERDUE_NOT_HANDED_OVER, 163, "an overdue STAT is not handed over")                                    \
    X(ROLE_NOTICES_IN_TWO_LANES, 205, "the end of a shift is announced in another lane than its start")      \
    X(NEW_END_NOT_ANNOUNCED, 206, "a holder is not told that the shift has another end")                     \
    X(NOTICE_ENDS_STAT, 186, "the acknowledgement of a notice ends the STAT")                                \
    X(REQUEST_STAYS_AT_HOME, 246, "readers on other shards are not asked to pass a text on")                 \
    X(OFF_DUTY_SILENCES_ROLE, 247, "off duty, a routine message to a role wakes nobody")                     \
    X(OFF_DUTY_WOKEN, 248, "off duty, every routine message wakes the phone")                                \
    X(MUTE_SKIPS_EARLIER_ROW, 260, "muted chat cancels the wake-up for an earlier message")                  \
    X(STORED_COUNTS_AS_SHOWN, 200, "a text that is stored on a device counts as shown")                      \
    X(RAISED_STAT_UNTIMED, 215, "a resend waits for the deadline of a STAT that a recovery has lost")        \
    /* A page's people and messages. */                                                                      \
    X(STORING_ENDS_PAGE, 256, "an urgent page ends when a device has stored it")                             \
    X(FORWARD_NEVER_RETURNS, 257, "nobody is told of a forward that is not taken")                           \
    X(LINK_MISSES_LATECOMER, 258, "somebody who gets a page later does not get its messages")                \
    X(LINK_LEAVES_LIST, 259, "a page's messages go to somebody who is no longer on its list")                \
    /* The rules of a page. */                                                                               \
    X(OPENING_FINISHES_WORK, 496, "opening a person's page finishes it")                                     \
    X(QUIET_TEXT_RINGS, 497, "a quiet text rings")                                                           \
    X(FORWARDER_RELIEVED_EARLY, 498, "a forwarder is relieved before the new person has the page")           \
    X(WORK_RESTS_WITH_LEAVER, 499, "the other side is not told that somebody has gone")                      \
    X(OPENING_STOPS_CLIMB, 265, "an urgent page that is only opened goes to no cover")                       \
    /* Replicas that diverge. */                                                                             \
    X(FAILED_ALLOCATION_IGNORED, 440, "an entry is committed although an allocation failed")                 \
    X(ACTIVITY_TIME_ROUNDED, 441, "a restart rounds the time at which a device was last active")             \
    /* Time. */                                                                                              \
    X(DEADLINE_FOLLOWS_WALL_CLOCK, 210, "leader time stands still until the wall clock has caught up")       \
    X(CORRECTION_DELAYS_DEADLINE, 211, "setting the time back restarts the round of an open page")           \
    /* Rings. */                                                                                             \
    X(RING_CLAIMED_TWICE, 233, "a second bridge gets a ring that is claimed")                                \
    X(LOST_RING_COUNTS, 234, "a ring whose bridge was lost is not made again")                               \
    X(RING_OUTLASTS_STAT, 235, "a ring goes on after its STAT has ended")                                    \
    X(REPLACEMENT_DELAYS_RING, 236, "each replacement of a STAT restarts the wait for its ring")             \
    X(UNANNOUNCED_RING_COUNTS, 410, "a ring counts for a sender whom it has not announced")                  \
    /* Recall. */                                                                                            \
    X(EARLIER_LEADERS_FORGOTTEN, 145, "a leader forgets what earlier ones may have sent")                    \
    X(RACING_DELIVERY_OVERLOOKED, 146, "a delivery that races its recall is overlooked")                     \
    X(DIRECT_COPY_OVERLOOKED, 151, "a recall overlooks a copy on the direct path")                           \
    X(ONE_DEVICE_SPEAKS_FOR_ALL, 152, "one device's reply to a recall counts for all")                       \
    X(RECALL_LEAVES_GAP, 153, "the next message reports a recalled one as missing")                          \
    /* Pages of integrations. */                                                                             \
    X(REPEAT_PER_DEVICE_AT_GATEWAY, 170, "a gateway recognises only one device's repeats")                   \
    /* History. */                                                                                           \
    X(REPLAY_TAKES_UNREADABLE, 400, "a new device is given a waiting message that it cannot decrypt")        \
    X(HISTORY_NOT_KEPT, 401, "a delivered message leaves the mailbox despite the policy history_hours")      \
    X(MAILBOX_PART_NOT_STORED, 402, "it is not stored that a row has a mailbox part")                        \
    /* Pages that reach nobody. */                                                                           \
    X(FALLBACK_SKIPPED, 180, "a page that reaches nobody skips the fallback")                                \
    X(DEFERRED_PAGE_NEVER_STARTS, 232, "a deferred page does not start when its copy is lost")               \
    X(DEFERRED_TEXT_NOT_READ, 429, "a deferred page starts without the text that its mailbox has")           \
    X(LEDGER_NOT_STORED, 171, "the ledger of pages is not stored")                                           \
    X(SECOND_CLAIM_WINS, 172, "a second claim of a page wins")                                               \
    X(ALIAS_FOLLOWS_REUSED_NAME, 173, "an alias reaches the next holder of a name")                          \
    X(OTHER_CONTENT_IS_REPEAT, 174, "a key with other content counts as a repeat")                           \
    X(LOST_PAGE_IS_REPEAT, 190, "the repeat of a lost page is not delivered")                                \
    X(REPEAT_PER_DEVICE_AT_SHARD, 175, "a shard recognises only one device's repeats")

enum wp_seeded_bug {
    WP_BUG_NONE = 0,
#define X(name, number, fault) WP_BUG_##name = (number),
    WP_BUG_TABLE(X)
#undef X
};

#define WP_BUG_IS(name) (WP_BUG == WP_BUG_##name)

#endif
