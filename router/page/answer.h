/* The handlers for acknowledging, declining, closing and recalling a page. */
#ifndef WP_ROUTER_PAGE_ANSWER_H
#define WP_ROUTER_PAGE_ANSWER_H

#include "router/page/run.h"

wp_page_handler wp_page_on_answer, wp_page_on_resend_answered, wp_page_on_close, wp_page_on_recall;

#endif
