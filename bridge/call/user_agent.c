/* A call has one outcome, with a cause, according to what the PBX does:
 *
 * - It is silent for 4 s, or refuses the connection: `unavailable timeout`, `unavailable network`.
 * - It challenges again, for another realm, or not for MD5: `refused password`, `refused realm`, `refused
 *   algorithm`.
 * - It answers 403 before any provisional response: `refused status`. A barred number can look the same.
 * - It answers 486, 600 or 603, 403 after 183, or another error after 180: `busy status`.
 * - It rings for 25 s, or answers 408, 480 or 487: `unanswered timeout`, `unanswered status`.
 *   bridge/ring/pbx.c takes these without ringing as a failure.
 * - It says only 100 for 20 s, redirects, or gives another error: `failed timeout`, `failed status`.
 * - It connects the call: the event `announced` for each sender. Then `confirmed` after the key 1 and at
 *   least one sender, otherwise `unconfirmed`; `failed media` without G.711.
 *
 * Rules:
 *
 * 1. Each state has a time limit, and ENDED is entered once, with the outcome.
 * 2. The PBX is the outbound route. No redirect is followed, because its number has not passed the allow
 *    list.
 * 3. Only challenges for the order's realm are answered.
 * 4. The key ends a call only once every sender has been announced. */
#include "bridge/call/user_agent.h"

#include <re.h>
#include <unistd.h>

#include "base/assert.h"
#include "bridge/call/event.h"
#include "bridge/call/media.h"

#define ALLOW "Allow: INVITE, ACK, BYE, CANCEL, OPTIONS, INFO, UPDATE\r\n"
#define NO_BODY "Content-Length: 0\r\n\r\n"
#define URI_SIZE 320u
#define HASH_SIZE 4u
#define SAMPLES_PER_MS 8u
#define KEY_MS 10000u
#define PLAYOUT_MS 400u /* For the last digit to leave the telephone's jitter buffer. */

enum state { CALLING, PROCEEDING, RINGING, ANSWERED, ENDED };

/* It is static, because libre's signal handler has no context. */
static struct {
    const struct wp_call_order *order;
    int stop_fd;
    enum state state;
    uint32_t answered_ms; /* The limit of that state. */
    unsigned sender_count, announced_count;
    bool has_foreign_realm, has_key;
    bool has_alerted; /* By a 180. A 183 may be only the network's tone or announcement. */
    struct tmr timer, heartbeat;
    struct sip *sip;
    char route[URI_SIZE]; /* The PBX. */
    /* These are for a call. */
    struct sipsess_sock *sessions;
    struct sipsess *session;
    struct wp_media *media;
    /* These are for a probe. */
    struct sip_dialog *dialog;
    struct sip_auth *auth;
    struct sip_loopstate loop_state;
} agent;

static void on_closed(void *context)
{
    (void)context;
    re_cancel();
}

/* Releasing the session sends its CANCEL or BYE. libre calls on_closed once that has been answered. */
static void end(enum wp_call_event_type outcome, enum wp_call_cause cause, unsigned status)
{
    WP_ASSERT(wp_call_event_is_outcome(outcome));
    if (agent.state == ENDED) {
        return;
    }
    agent.state = ENDED;
    wp_call_event_print(outcome, cause, status);
    fd_close(agent.stop_fd);
    tmr_cancel(&agent.heartbeat);
    tmr_start(&agent.timer, WP_CALL_LINGER_MS, on_closed, NULL);
    if (agent.media) {
        wp_media_stop(agent.media);
    }
    agent.session = mem_deref(agent.session);
    sip_close(agent.sip, false);
}

/* `cause` is for a call without the key. */
static void answered_end(enum wp_call_cause cause)
{
    if (!agent.has_key) {
        end(WP_CALL_UNCONFIRMED, cause, 0);
    } else if (agent.announced_count == 0 && agent.sender_count > 0) {
        end(WP_CALL_UNCONFIRMED, WP_CALL_CAUSE_CUT_SHORT, 0);
    } else {
        end(WP_CALL_CONFIRMED, WP_CALL_CAUSE_NONE, 0);
    }
}

static void on_timeout(void *context)
{
    static const enum wp_call_event_type outcomes[] = {
        [CALLING] = WP_CALL_UNAVAILABLE, [PROCEEDING] = WP_CALL_FAILED, [RINGING] = WP_CALL_UNANSWERED};
    (void)context;
    WP_ASSERT(agent.state < ENDED);
    if (agent.state == ANSWERED) {
        answered_end(WP_CALL_CAUSE_TIMEOUT);
    } else {
        end(outcomes[agent.state], WP_CALL_CAUSE_TIMEOUT, 0);
    }
}

static void state_enter(enum state state, uint32_t limit_ms)
{
    WP_ASSERT(agent.state < ANSWERED && state < ENDED);
    agent.state = state;
    tmr_start(&agent.timer, limit_ms, on_timeout, NULL);
}

static void on_heartbeat(void *context)
{
    wp_call_event_print(WP_CALL_ALIVE, WP_CALL_CAUSE_NONE, 0);
    tmr_start(&agent.heartbeat, WP_CALL_HEARTBEAT_MS, on_heartbeat, context);
}

static void on_signal(int number)
{
    (void)number;
    end(WP_CALL_STOPPED, WP_CALL_CAUSE_NONE, 0);
}

static void on_stop(int flags, void *context)
{
    (void)flags;
    (void)context;
    end(WP_CALL_STOPPED, WP_CALL_CAUSE_NONE, 0);
}

static void on_key(void *context)
{
    (void)context;
    if (agent.has_key) {
        return;
    }
    agent.has_key = true;
    if (agent.announced_count == agent.sender_count) {
        answered_end(WP_CALL_CAUSE_NONE);
    }
}

static void on_announced(void *context)
{
    WP_ASSERT(agent.state == ANSWERED && agent.announced_count < agent.sender_count);
    agent.announced_count++;
    wp_call_event_print(WP_CALL_ANNOUNCED, WP_CALL_CAUSE_NONE, 0);
    if (agent.has_key && agent.announced_count == agent.sender_count) {
        tmr_start(&agent.timer, PLAYOUT_MS, on_timeout, context);
    }
}

[[nodiscard]] static int on_challenge(
    char **ret_username, char **ret_password, const char *realm, void *context)
{
    (void)context;
    if (!agent.order->realm[0]) {
        return EAUTH;
    }
    if (strcmp(realm, agent.order->realm) != 0) {
        agent.has_foreign_realm = true;
        return EAUTH;
    }
    if (agent.state < RINGING) {
        state_enter(CALLING, agent.order->silence_ms);
    }
    if (str_dup(ret_username, agent.order->username)) {
        return ENOMEM;
    }
    return str_dup(ret_password, agent.order->password);
}

/* Ends the order if the final response refuses the login. Some PBXs answer a wrong password with 403. After a
 * provisional response, 403 more likely bars this number, and must not keep the bridge from calling others.
 */
static bool refusal_handle(int error, unsigned status)
{
    if (agent.state >= RINGING) {
        return false;
    }
    if (status == 403 && agent.state == CALLING) {
        end(WP_CALL_REFUSED, WP_CALL_CAUSE_STATUS, status);
    } else if (status != 401 && status != 407) {
        return false;
    } else if (agent.has_foreign_realm) {
        end(WP_CALL_REFUSED, WP_CALL_CAUSE_REALM, status);
    } else if (error == ENOSYS || error == EBADMSG) {
        end(WP_CALL_REFUSED, WP_CALL_CAUSE_ALGORITHM, status);
    } else {
        end(WP_CALL_REFUSED, WP_CALL_CAUSE_PASSWORD, status);
    }
    return true;
}

static bool has_sdp(const struct sip_msg *message)
{
    return mbuf_get_left(message->mb) > 0 && msg_ctype_cmp(&message->ctyp, "application", "sdp");
}

/* A re-INVITE without an offer asks for ours. Its ACK then has the answer. */
[[nodiscard]] static int on_offer(struct mbuf **ret_sdp, const struct sip_msg *request, void *context)
{
    (void)context;
    bool is_offered = has_sdp(request);
    if (is_offered && wp_media_decode(agent.media, request->mb, true)) {
        return EPROTO;
    }
    return wp_media_encode(agent.media, !is_offered, ret_sdp);
}

/* libre 1.1.0 exports this, but does not declare it. It has no other way to set a dialog's next hop. */
struct uri *sip_dialog_route(struct sip_dialog *dialog);

/* There is no resolver, so the PBX gets the requests for a host name in Contact or Record-Route. Their URI
 * and Route headers keep that name. */
[[nodiscard]] static int next_hop_choose(void)
{
    struct uri *hop = sip_dialog_route(sipsess_dialog(agent.session));
    struct sa address;
    struct pl route;
    if (!hop || sa_set(&address, &hop->host, 0) == 0) {
        return 0;
    }
    pl_set_str(&route, agent.route);
    return uri_decode(hop, &route);
}

/* libre calls this before it sends the ACK. Some PBXs do not repeat the SDP of a provisional response. */
[[nodiscard]] static int on_answer(const struct sip_msg *message, void *context)
{
    (void)context;
    int error = next_hop_choose();
    if (error) {
        return error;
    }
    if (has_sdp(message)) {
        return wp_media_decode(agent.media, message->mb, false);
    }
    if (!wp_media_is_negotiated(agent.media)) {
        return EPROTO;
    }
    return 0;
}

static void on_progress(const struct sip_msg *response, void *context)
{
    (void)on_answer(response, context);
    agent.has_alerted = agent.has_alerted || response->scode == 180;
    if (response->scode == 100 && agent.state == CALLING) {
        /* A handset that is out of range never rings, but a mobile network can need 15 s to find one. */
        state_enter(PROCEEDING, agent.order->ring_ms / 5 * 4);
    } else if (response->scode > 100 && agent.state < RINGING) {
        state_enter(RINGING, agent.order->ring_ms);
        wp_call_event_print(WP_CALL_RINGING, WP_CALL_CAUSE_NONE, response->scode);
    }
}

static void on_established(const struct sip_msg *response, void *context)
{
    (void)context;
    state_enter(ANSWERED, agent.answered_ms);
    wp_call_event_print(WP_CALL_ANSWERED, WP_CALL_CAUSE_NONE, response->scode);
    wp_media_play(agent.media);
}

/* libre passes on only an INFO of the established dialog. The keys * and # may be sent as 10 and 11. */
static void on_info(struct sip *sip, const struct sip_msg *request, void *context)
{
    const char *body = (const char *)mbuf_buf(request->mb);
    size_t size = mbuf_get_left(request->mb);
    struct pl key = PL_INIT;
    if (msg_ctype_cmp(&request->ctyp, "application", "dtmf-relay")) {
        (void)re_regex(body, size, "Signal[ ]*=[ ]*[^ \r\n]+", NULL, NULL, &key);
    } else if (msg_ctype_cmp(&request->ctyp, "application", "dtmf")) {
        (void)re_regex(body, size, "[^ \r\n]+", &key);
    }
    (void)sip_treply(NULL, sip, request, 200, "OK");
    if (pl_strcmp(&key, "1") == 0) {
        on_key(context);
    }
}

static void on_session_closed(int error, const struct sip_msg *response, void *context)
{
    (void)context;
    if (agent.state == ANSWERED) {
        answered_end(WP_CALL_CAUSE_NONE);
        return;
    }
    if (!response) {
        end(agent.state == CALLING ? WP_CALL_UNAVAILABLE : WP_CALL_FAILED, WP_CALL_CAUSE_NETWORK, 0);
        return;
    }
    unsigned status = response->scode;
    if (refusal_handle(error, status)) {
        return;
    }
    /* Asterisk reports a rejected call as 403 or 503. */
    bool is_rejected = (agent.has_alerted && status >= 400) || (agent.state == RINGING && status == 403);
    if (status == 408 || status == 480 || status == 487) {
        end(WP_CALL_UNANSWERED, WP_CALL_CAUSE_STATUS, status);
    } else if (status == 486 || status == 600 || status == 603 || is_rejected) {
        end(WP_CALL_BUSY, WP_CALL_CAUSE_STATUS, status);
    } else if (status >= 300) {
        end(WP_CALL_FAILED, WP_CALL_CAUSE_STATUS, status);
    } else if (error == EPROTO) {
        end(WP_CALL_FAILED, WP_CALL_CAUSE_MEDIA, status);
    } else {
        end(WP_CALL_FAILED, WP_CALL_CAUSE_NETWORK, status);
    }
}

/* libre follows a redirect without asking, unless the session has been released. It shows each message here
 * before it acts on it. */
static void on_trace(bool is_outgoing, enum sip_transp transport, const struct sa *source,
    const struct sa *destination, const uint8_t *bytes, size_t size, void *context)
{
    (void)transport, (void)source, (void)destination, (void)context;
    if (is_outgoing || !agent.session || agent.state >= ANSWERED) {
        return;
    }
    struct mbuf *copy = mbuf_alloc(size);
    struct sip_msg *message = NULL;
    if (copy && mbuf_write_mem(copy, bytes, size) == 0) {
        mbuf_set_pos(copy, 0);
        (void)sip_msg_decode(&message, copy);
    }
    if (message && !message->req && message->scode / 100 == 3 &&
        sip_dialog_cmp_half(sipsess_dialog(agent.session), message)) {
        end(WP_CALL_FAILED, WP_CALL_CAUSE_STATUS, message->scode);
    }
    mem_deref(message);
    mem_deref(copy);
}

/* RFC 3311. An offer must wait until ours has been answered. */
static void update_answer(const struct sip_msg *request)
{
    struct mbuf *sdp = NULL;
    struct sa local;
    if (!agent.session || !sip_dialog_cmp_half(sipsess_dialog(agent.session), request) ||
        sip_transp_laddr(agent.sip, &local, request->tp, &request->src)) {
        (void)sip_treply(NULL, agent.sip, request, 481, "Call Does Not Exist");
        return;
    }
    const struct sip_contact contact = {agent.order->caller_id, &local, request->tp};
    if (!has_sdp(request)) {
        (void)sip_treplyf(
            NULL, NULL, agent.sip, request, false, 200, "OK", "%H" NO_BODY, sip_contact_print, &contact);
    } else if (agent.state != ANSWERED) {
        (void)sip_treply(NULL, agent.sip, request, 491, "Request Pending");
    } else if (on_offer(&sdp, request, NULL)) {
        (void)sip_treply(NULL, agent.sip, request, 488, "Not Acceptable Here");
    } else {
        (void)sip_treplyf(NULL, NULL, agent.sip, request, false, 200, "OK",
            "%HContent-Type: application/sdp\r\nContent-Length: %zu\r\n\r\n%b", sip_contact_print, &contact,
            mbuf_get_left(sdp), mbuf_buf(sdp), mbuf_get_left(sdp));
    }
    mem_deref(sdp);
}

/* A PBX checks with these that the call is alive, and may end it after libre's 501. */
static bool on_request(const struct sip_msg *request, void *context)
{
    (void)context;
    if (pl_strcmp(&request->met, "OPTIONS") == 0) {
        (void)sip_replyf(agent.sip, request, 200, "OK", ALLOW NO_BODY);
    } else if (pl_strcmp(&request->met, "UPDATE") == 0) {
        update_answer(request);
    } else {
        return false;
    }
    return true;
}

static void on_probe_response(int error, const struct sip_msg *response, void *context);

[[nodiscard]] static int probe_send(void)
{
    return sip_drequestf(NULL, agent.sip, true, "OPTIONS", agent.dialog, 0, agent.auth, NULL,
        on_probe_response, NULL, "Accept: application/sdp\r\n" NO_BODY);
}

/* A PBX that does not know the method or the URI is still alive. */
static void on_probe_response(int error, const struct sip_msg *response, void *context)
{
    (void)context;
    if (error) {
        end(WP_CALL_UNAVAILABLE, WP_CALL_CAUSE_NETWORK, 0);
        return;
    }
    unsigned status = response->scode;
    if (status < 200) {
        return;
    }
    if ((status == 401 || status == 407) && !sip_request_loops(&agent.loop_state, response->scode)) {
        error = sip_auth_authenticate(agent.auth, response);
        if (!error && probe_send() == 0) {
            return;
        }
    }
    if (refusal_handle(error, status)) {
        return;
    }
    if (status / 100 == 5 && status != 501) {
        end(WP_CALL_UNAVAILABLE, WP_CALL_CAUSE_STATUS, status);
    } else {
        end(WP_CALL_AVAILABLE, WP_CALL_CAUSE_NONE, status);
    }
}

/* libre needs a specific address. Connecting a UDP socket asks the routing table, and sends nothing. */
static bool local_find(const struct sa *pbx, struct sa *ret_local)
{
    if (agent.order->local_address[0]) {
        return sa_set_str(ret_local, agent.order->local_address, 0) == 0;
    }
    int fd = socket(sa_af(pbx), SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    *ret_local = (struct sa){.len = sizeof ret_local->u};
    bool is_found =
        connect(fd, &pbx->u.sa, pbx->len) == 0 && getsockname(fd, &ret_local->u.sa, &ret_local->len) == 0;
    close(fd);
    sa_set_port(ret_local, 0);
    return is_found;
}

[[nodiscard]] static int request_send(const struct sa *pbx, enum sip_transp transport)
{
    const struct wp_call_order *order = agent.order;
    char domain[sizeof order->domain], from[URI_SIZE], to[URI_SIZE];
    const char *routes[] = {agent.route};
    str_ncpy(domain, order->domain, sizeof domain);
    if (!domain[0]) {
        re_snprintf(domain, sizeof domain, "%J", pbx);
    }
    re_snprintf(agent.route, sizeof agent.route, "sip:%J%s", pbx, sip_transp_param(transport));
    re_snprintf(from, sizeof from, "sip:%s@%s", order->caller_id, domain);
    if (order->kind == WP_CALL_KIND_PROBE) {
        re_snprintf(to, sizeof to, "sip:%s", domain);
        if (sip_dialog_alloc(&agent.dialog, to, to, NULL, from, routes, 1) ||
            sip_auth_alloc(&agent.auth, on_challenge, NULL, false)) {
            return ENOMEM;
        }
        return probe_send();
    }
    struct mbuf *sdp;
    re_snprintf(to, sizeof to, "sip:%s@%s", order->to, domain);
    if (wp_media_encode(agent.media, true, &sdp)) {
        return ENOMEM;
    }
    int error = sipsess_connect(&agent.session, agent.sessions, to, "STAT page", from, order->caller_id,
        routes, 1, "application/sdp", sdp, on_challenge, NULL, false, on_offer, on_answer, on_progress,
        on_established, on_info, NULL, on_session_closed, NULL, ALLOW);
    mem_deref(sdp);
    return error;
}

static enum wp_call_cause start(const struct wp_call_notice *notices)
{
    const struct wp_call_order *order = agent.order;
    enum sip_transp transport = order->transport == WP_CALL_TCP ? SIP_TRANSP_TCP : SIP_TRANSP_UDP;
    struct sa pbx, local;
    if (sa_set_str(&pbx, order->pbx, (uint16_t)order->pbx_port) || !local_find(&pbx, &local)) {
        return WP_CALL_CAUSE_NETWORK;
    }
    if (libre_init() || fd_listen(agent.stop_fd, FD_READ, on_stop, NULL) ||
        sip_alloc(
            &agent.sip, NULL, HASH_SIZE, HASH_SIZE, HASH_SIZE, "wardpost/" WP_VERSION, on_closed, NULL) ||
        sip_transp_add(agent.sip, transport, &local) ||
        sipsess_listen(&agent.sessions, agent.sip, HASH_SIZE, NULL, NULL) ||
        sip_listen(NULL, agent.sip, true, on_request, NULL)) {
        return WP_CALL_CAUSE_SYSTEM;
    }
    sip_set_trace_handler(agent.sip, on_trace);
    agent.media = wp_media_create(order, &local, notices, on_key, on_announced, NULL);
    if (!agent.media) {
        return WP_CALL_CAUSE_SYSTEM;
    }
    if (request_send(&pbx, transport)) {
        return WP_CALL_CAUSE_NETWORK;
    }
    return WP_CALL_CAUSE_NONE;
}

void wp_user_agent_run(const struct wp_call_order *order, const struct wp_call_notice *notices, int stop_fd)
{
    WP_ASSERT(!agent.order);
    agent.order = order;
    agent.stop_fd = stop_fd;
    agent.sender_count = notices[0].sender_count;
    /* A long notice is heard to its end, where it asks for the key. */
    uint32_t needed_ms = (uint32_t)(notices[0].samples.size / SAMPLES_PER_MS) + KEY_MS;
    agent.answered_ms = MIN(MAX(order->notice_ms, needed_ms), 2 * order->notice_ms);
    enum wp_call_cause cause = start(notices);
    if (cause != WP_CALL_CAUSE_NONE) {
        wp_call_event_print(WP_CALL_UNAVAILABLE, cause, 0);
        return;
    }
    state_enter(CALLING, order->silence_ms);
    on_heartbeat(NULL);
    (void)re_main(on_signal);
    end(WP_CALL_FAILED, WP_CALL_CAUSE_SYSTEM, 0); /* It has ended already, unless the loop failed. */
}
