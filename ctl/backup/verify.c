/* `backup verify`: reads a backup to its end, without a cluster. */
#include "ctl/backup/summary.h"
#include "ctl/command.h"
#include "proto/backup/reader.h"

[[nodiscard]] static int contents_verify(struct wp_backup_reader *reader, char *ret_text, size_t text_size)
{
    struct wp_backup_chunk chunk;
    int more;
    do {
        more = wp_backup_reader_next(reader, NULL, &chunk, ret_text, text_size);
    } while (more > 0);
    return more;
}

[[nodiscard]] static int backup_verify(const struct ctl_arguments *arguments)
{
    char text[1024];
    struct wp_backup_reader *reader = NULL;
    int error = wp_backup_reader_open(arguments->name, arguments->secret_key, &reader, text, sizeof text);
    bool locked = !error && wp_backup_reader_recipient(reader) && !arguments->secret_key;
    if (!error) {
        error = locked ? wp_backup_reader_skim(reader, text, sizeof text)
                       : contents_verify(reader, text, sizeof text);
    }
    if (!error) {
        ctl_backup_summary_print(arguments->json,
            locked ? "The checksums are correct. The contents were not checked: that needs --secret-key."
                   : "The backup is complete and undamaged.",
            arguments->name, wp_backup_reader_scan(reader), wp_backup_reader_recipient(reader));
    }
    wp_backup_reader_close(&reader);
    return error ? ctl_fail(error == WP_E_IO ? CTL_IO : CTL_REFUSED, "%s", text) : CTL_OK;
}

const struct ctl_verb ctl_backup_verify_verbs[] = {
    {"backup verify", "FILE", "check a backup and show what it holds; needs no cluster",
        "wardpostctl backup verify monday.backup --secret-key backup.key", FOR_SECRET_KEY,
        .run = backup_verify},
    {0},
};
