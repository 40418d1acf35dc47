/* A router's vault of key shares (router/reactor/devices/vault.h), which a phone with a PIN needs. */
#ifndef WP_SIM_PHONES_VAULT_H
#define WP_SIM_PHONES_VAULT_H

#include "router/reactor/devices/vault.h"

/* The vault of the router with this index. It outlasts that router's restarts, and never fails. */
struct wp_vault *sim_vault(uint32_t router);

#endif
