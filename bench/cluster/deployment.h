/* A deployed cluster, reached as `wardpostctl enrol` reaches it: through one router's admin socket, and
 * through the gateways that the CA's directory names. Blocking; one thread. */
#ifndef WP_BENCH_CLUSTER_DEPLOYMENT_H
#define WP_BENCH_CLUSTER_DEPLOYMENT_H

#include "bench/cluster/manifest.h"
#include "bench/site.h"

struct wp_guard;

struct wp_deployment {
    struct wp_bench_site site;
    struct wp_profile gateways;
    struct wp_manifest manifest;
    struct wp_guard *guard; /* NULL unless a scenario runs. */
    char cluster_id[17];
    int routers, shards;
    char text[512]; /* Describes the last error. */
};

/* Checks that the CA belongs to the cluster and that the cluster can deactivate users. Changes nothing. The
 * paths are borrowed. */
[[nodiscard]] int wp_deployment_open(
    struct wp_deployment *deployment, const char *socket, const char *authority_dir);

/* Sends an idempotent admin request, and repeats it during a change of leader. Takes `body`. `ret_answer` may
 * be NULL. Errors are those of wp_operator_call. */
__attribute__((format(printf, 5, 6))) int wp_deployment_call(struct wp_deployment *deployment, json_t *body,
    json_t **ret_answer, const char *method, const char *path_format, ...);

/* Sets the text and returns `error`. */
__attribute__((format(printf, 3, 4))) int wp_deployment_fail(
    struct wp_deployment *deployment, int error, const char *format, ...);

/* Removes the manifest's teams and deactivates its users. It can be repeated. */
[[nodiscard]] int wp_deployment_vacate(struct wp_deployment *deployment);

#endif
