/* Early return on error, for functions that return WP_OK or a code of base/error.h. */
#ifndef WP_BASE_TRY_H
#define WP_BASE_TRY_H

/* Returns the result of `call` from the enclosing function unless it is WP_OK. Use it only where that
 * function holds nothing that it must release. */
#define WP_TRY(call)                                                                                         \
    do {                                                                                                     \
        int try_error_ = (call);                                                                             \
        if (try_error_) {                                                                                    \
            return try_error_;                                                                               \
        }                                                                                                    \
    } while (0)

#endif
