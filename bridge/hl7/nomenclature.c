/* Translates a name part by part, so that one which no table lists is readable too. An unknown part is kept.
 * In each table the first match applies, so a sequence of parts stands before its own first part. */
#include "bridge/hl7/nomenclature.h"

#include <ctype.h>

#define NAME_SIZE_MAX 80U

struct phrase {
    const char *parts, *words;
};

static const struct phrase numbers[] = {{"196648", "High"}, {"196650", "High"}, {"196652", "High"},
    {"196670", "Low"}, {"196672", "Low"}, {"196674", "Low"}, {"199680", "Apnea"}, {"199684", "Asystole"},
    {"199806", "Ventricular fibrillation"}, {"199832", "Ventricular tachycardia"}, {"199728", "Tachycardia"},
    {"199692", "Sinus bradycardia"}, {"199736", "Atrial fibrillation"}, {"199854", "Desaturation"},
    {"196880", "Lead off"}, {"147842", "Heart rate"}, {"150456", "SpO2"}, {0}};

static const struct phrase terms[] = {{"MDC", ""}, {"MDCX", ""}, {"ATTR_SYS", "system"}, {"EVT_STAT", ""},
    {"EVT", ""}, {"ATTR", ""}, {"DEV", ""}, {"MDS", ""}, {"VMD", ""}, {"CHAN", "channel"},
    {"ECG_ASYSTOLE", "asystole"}, {"ECG_HEART_RATE", "heart rate"}, {"ECG_ELEC_POTL", "ECG lead"},
    {"ECG_V_P_C", "PVC"}, {"ECG_V", "ventricular"}, {"ECG_SV", "supraventricular"}, {"ECG_ATR", "atrial"},
    {"ECG_SINUS", "sinus"}, {"FIB", "fibrillation"}, {"FLUT", "flutter"}, {"TACHY", "tachycardia"},
    {"BRADY", "bradycardia"}, {"ARRHY", "arrhythmia"}, {"BIGEM", "bigeminy"}, {"TRIGEM", "trigeminy"},
    {"RONT", "R-on-T"}, {"NON_SUST", "non-sustained"}, {"IRREG", "irregular"}, {"BLK", "block"},
    {"DESAT", "desaturation"}, {"PULS_OXIM_SAT_O2", "SpO2"}, {"SPO2", "SpO2"},
    {"PULS_OXIM_PULS_RATE", "pulse"}, {"PULS_RATE", "pulse"}, {"PRESS_BLD_NONINV", "NIBP"},
    {"PRESS_BLD", "blood pressure"}, {"PRESS", "pressure"}, {"ART", "arterial"}, {"SYS", "systolic"},
    {"DIA", "diastolic"}, {"RESP", "respiratory"}, {"AWAY", "airway"}, {"TEMP", "temperature"},
    {"VOL", "volume"}, {"INFUS_COMP", "infusion complete"}, {"OCCL", "occlusion"}, {"HI_VAL", "value"},
    {"LO_VAL", "value"}, {"VAL", "value"}, {"HI", "high"}, {"LO", "low"}, {"GT", "above"}, {"LT", "below"},
    {"LIM", "limit"}, {"OFF", "off"}, {"AIR", "air"}, {"NOT", "not"}, {"CHK", "check"}, {"ERR", "error"},
    {"DISCONN", "disconnected"}, {"MALF", "malfunction"}, {"BATT", "battery"}, {"DEPL", "depleted"},
    {"XDUCR", "transducer"}, {0}};

static const struct phrase units[] = {{"MDC_DIM", ""}, {"DIMLESS", ""}, {"X", ""}, {"BEAT", ""}, {"PULS", ""},
    {"RESP", ""}, {"PERCENT", "%"}, {"PER", "/"}, {"KILO", "k"}, {"CENTI", "c"}, {"MILLI", "m"},
    {"MICRO", "µ"}, {"G", "g"}, {"L", "L"}, {"DL", "dL"}, {"M", "m"}, {"MOLE", "mol"}, {"VOLT", "V"},
    {"PASCAL", "Pa"}, {"MMHG", "mmHg"}, {"CM_H2O", "cmH2O"}, {"DEGC", "°C"}, {"FAHR", "°F"}, {"KG", "kg"},
    {"SEC", "s"}, {"MIN", "min"}, {"HR", "h"}, {0}};

/* Takes the leading parts that the table has, and returns their words. NULL if it has none. */
static const char *phrase_parse(struct wp_slice *name, const struct phrase *table)
{
    for (; table->parts; table++) {
        size_t size = strlen(table->parts);
        if ((size == name->size || (size < name->size && name->data[size] == '_')) &&
            wp_hl7_same(wp_slice(name->data, size), wp_text_slice(table->parts))) {
            *name = wp_slice(name->data + size, name->size - size);
            wp_hl7_take(name, '_');
            return table->words;
        }
    }
    return NULL;
}

bool wp_hl7_is_term(struct wp_slice text)
{
    size_t size = 0;
    while (size < text.size && size < NAME_SIZE_MAX && (isalnum(text.data[size]) || text.data[size] == '_')) {
        size++;
    }
    return size == text.size && wp_hl7_is_any(wp_hl7_take(&text, '_'), "MDC MDCX") && text.size > 0;
}

struct wp_slice wp_hl7_term_show(struct wp_hl7_message *message, struct wp_slice text)
{
    struct wp_slice rest = text;
    const char *words = phrase_parse(&rest, numbers);
    if (words && rest.size == 0) {
        return wp_text_slice(words);
    }
    if (!wp_hl7_is_term(text)) {
        return text;
    }
    struct wp_buffer out = WP_BUFFER_INIT;
    for (rest = text; rest.size > 0;) {
        words = phrase_parse(&rest, terms);
        if (words) {
            wp_hl7_put(message, &out, " ", wp_text_slice(words));
            continue;
        }
        size_t begin = out.size;
        struct wp_slice part = wp_hl7_take(&rest, '_');
        wp_hl7_put(message, &out, " ", part);
        for (size_t i = begin; part.size > 3 && i < out.size; i++) { /* Shorter ones are such as ECG. */
            out.data[i] = (uint8_t)tolower(out.data[i]);
        }
    }
    if (out.size == 0) {
        return text;
    }
    out.data[0] = (uint8_t)toupper(out.data[0]);
    return wp_hl7_keep(message, &out);
}

struct wp_slice wp_hl7_term_unit_show(struct wp_hl7_message *message, struct wp_slice name)
{
    struct wp_buffer out = WP_BUFFER_INIT;
    for (struct wp_slice rest = name; rest.size > 0;) {
        const char *symbol = phrase_parse(&rest, units);
        if (!symbol) {
            wp_buffer_free(&out);
            return name;
        }
        wp_hl7_put(message, &out, "", wp_text_slice(symbol));
    }
    return wp_hl7_keep(message, &out);
}
