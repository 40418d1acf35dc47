/* The asker usually lives on another shard, so the gateway has checked that the asker is a person. The state
 * machine checks that the asker is one of the page's people. */
#include "router/reactor/messages/page.h"

#include "base/error.h"
#include "base/try.h"
#include "router/reactor/messages/ask_reply.h"
#include "router/state/paging/paging.h"

int wp_page_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait;
    struct wp_page_state_reply reply;
    *waits = false;
    WP_TRY(wp_machine_page(shard->machine, asker->user, (const Wp__PageAsk *)question, &reply));
    return wp_ask_pack(&reply.state.base, out);
}

[[nodiscard]] static int link_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)shard, (void)wait;
    Wp__LinkState state = WP__LINK_STATE__INIT;
    state.was_released = result->link.was_released;
    return wp_ask_pack(&state.base, out);
}

int wp_link_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__LinkAsk ask = *(const Wp__LinkAsk *)question;
    Wp__CommandLink command = WP__COMMAND_LINK__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.message = &ask;
    wait->answer = link_answer;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_LINK, &command.base, wait);
}

[[nodiscard]] static int act_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)shard, (void)wait;
    if (result->act.reply.size > 0 && wp_buffer_append(out, result->act.reply.data, result->act.reply.size)) {
        return WP_E_UNAVAILABLE;
    }
    return WP_OK;
}

int wp_act_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    Wp__ActAsk ask = *(const Wp__ActAsk *)question;
    Wp__CommandAct command = WP__COMMAND_ACT__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = wp_lend_text(asker->device);
    command.message = &ask;
    wait->answer = act_answer;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_ACT, &command.base, wait);
}
