/* A ring bridge with the product's dispatcher. Its calls appear in the transcript, and nobody answers them.
 */
#ifndef WP_SIM_PHONES_TELEPHONE_H
#define WP_SIM_PHONES_TELEPHONE_H

/* Starts the bridge, which calls the numbers 4000 to 4999. Call it once. The texts are copied. */
void sim_telephone_start(const char *username, const char *secret);

#endif
