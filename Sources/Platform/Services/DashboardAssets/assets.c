// Puts the dashboard's files into the program. The compiler tracks embedded files, so editing one rebuilds this.
#include "dashboard_assets.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct dashboard_asset assets[] = {
    {"templates/page.html", (const unsigned char[]){
#embed "templates/page.html" suffix(,)
    0}},
    {"templates/sign-in.html", (const unsigned char[]){
#embed "templates/sign-in.html" suffix(,)
    0}},
    {"templates/head.html", (const unsigned char[]){
#embed "templates/head.html" suffix(,)
    0}},
    {"templates/value.html", (const unsigned char[]){
#embed "templates/value.html" suffix(,)
    0}},
    {"templates/action.html", (const unsigned char[]){
#embed "templates/action.html" suffix(,)
    0}},
    {"templates/actions.html", (const unsigned char[]){
#embed "templates/actions.html" suffix(,)
    0}},
    {"templates/table.html", (const unsigned char[]){
#embed "templates/table.html" suffix(,)
    0}},
    {"templates/facts.html", (const unsigned char[]){
#embed "templates/facts.html" suffix(,)
    0}},
    {"templates/meters.html", (const unsigned char[]){
#embed "templates/meters.html" suffix(,)
    0}},
    {"templates/quotas.html", (const unsigned char[]){
#embed "templates/quotas.html" suffix(,)
    0}},
    {"templates/text.html", (const unsigned char[]){
#embed "templates/text.html" suffix(,)
    0}},
    {"templates/plots.html", (const unsigned char[]){
#embed "templates/plots.html" suffix(,)
    0}},
    {"templates/shortcuts.html", (const unsigned char[]){
#embed "templates/shortcuts.html" suffix(,)
    0}},
    {"templates/form.html", (const unsigned char[]){
#embed "templates/form.html" suffix(,)
    0}},
    {"templates/result.html", (const unsigned char[]){
#embed "templates/result.html" suffix(,)
    0}},
    {"templates/notice.html", (const unsigned char[]){
#embed "templates/notice.html" suffix(,)
    0}},
    {"templates/folder.html", (const unsigned char[]){
#embed "templates/folder.html" suffix(,)
    0}},
    {"templates/preview.html", (const unsigned char[]){
#embed "templates/preview.html" suffix(,)
    0}},
    {"templates/topology.html", (const unsigned char[]){
#embed "templates/topology.html" suffix(,)
    0}},
    {"templates/console.html", (const unsigned char[]){
#embed "templates/console.html" suffix(,)
    0}},
    {"templates/pieces.html", (const unsigned char[]){
#embed "templates/pieces.html" suffix(,)
    0}},
    {"templates/tabs.html", (const unsigned char[]){
#embed "templates/tabs.html" suffix(,)
    0}},
    {"templates/alert.html", (const unsigned char[]){
#embed "templates/alert.html" suffix(,)
    0}},
    {"templates/ssh.html", (const unsigned char[]){
#embed "templates/ssh.html" suffix(,)
    0}},
    {"templates/health.html", (const unsigned char[]){
#embed "templates/health.html" suffix(,)
    0}},
    {"templates/access-key.html", (const unsigned char[]){
#embed "templates/access-key.html" suffix(,)
    0}},
    {"static/dashboard.css", (const unsigned char[]){
#embed "static/dashboard.css" suffix(,)
    0}},
    {"static/dashboard.js", (const unsigned char[]){
#embed "static/dashboard.js" suffix(,)
    0}},
    {"static/uploads.js", (const unsigned char[]){
#embed "static/uploads.js" suffix(,)
    0}},
    {"static/console.js", (const unsigned char[]){
#embed "static/console.js" suffix(,)
    0}},
    {"static/templates.js", (const unsigned char[]){
#embed "static/templates.js" suffix(,)
    0}},
    {"static/theme.js", (const unsigned char[]){
#embed "static/theme.js" suffix(,)
    0}},
    {"static/icons.svg", (const unsigned char[]){
#embed "static/icons.svg" suffix(,)
    0}},
    {"static/logo.svg", (const unsigned char[]){
#embed "static/logo.svg" suffix(,)
    0}},
    {"panels/overview.json", (const unsigned char[]){
#embed "panels/overview.json" suffix(,)
    0}},
    {"panels/store.json", (const unsigned char[]){
#embed "panels/store.json" suffix(,)
    0}},
    {"panels/minio.json", (const unsigned char[]){
#embed "panels/minio.json" suffix(,)
    0}},
    {"panels/objects.json", (const unsigned char[]){
#embed "panels/objects.json" suffix(,)
    0}},
    {"panels/bucket-rules.json", (const unsigned char[]){
#embed "panels/bucket-rules.json" suffix(,)
    0}},
    {"panels/bucket-snapshots.json", (const unsigned char[]){
#embed "panels/bucket-snapshots.json" suffix(,)
    0}},
    {"panels/usage.json", (const unsigned char[]){
#embed "panels/usage.json" suffix(,)
    0}},
    {"panels/permissions.json", (const unsigned char[]){
#embed "panels/permissions.json" suffix(,)
    0}},
    {"panels/compute.json", (const unsigned char[]){
#embed "panels/compute.json" suffix(,)
    0}},
    {"panels/protection.json", (const unsigned char[]){
#embed "panels/protection.json" suffix(,)
    0}},
    {"panels/hosts.json", (const unsigned char[]){
#embed "panels/hosts.json" suffix(,)
    0}},
    {"panels/images.json", (const unsigned char[]){
#embed "panels/images.json" suffix(,)
    0}},
    {"panels/volumes.json", (const unsigned char[]){
#embed "panels/volumes.json" suffix(,)
    0}},
    {"panels/trash.json", (const unsigned char[]){
#embed "panels/trash.json" suffix(,)
    0}},
    {"panels/networks.json", (const unsigned char[]){
#embed "panels/networks.json" suffix(,)
    0}},
    {"panels/load-balancers.json", (const unsigned char[]){
#embed "panels/load-balancers.json" suffix(,)
    0}},
    {"panels/secrets.json", (const unsigned char[]){
#embed "panels/secrets.json" suffix(,)
    0}},
    {"panels/databases.json", (const unsigned char[]){
#embed "panels/databases.json" suffix(,)
    0}},
    {"panels/stacks.json", (const unsigned char[]){
#embed "panels/stacks.json" suffix(,)
    0}},
    {"panels/metering.json", (const unsigned char[]){
#embed "panels/metering.json" suffix(,)
    0}},
    {"panels/tasks.json", (const unsigned char[]){
#embed "panels/tasks.json" suffix(,)
    0}},
    {"panels/identity.json", (const unsigned char[]){
#embed "panels/identity.json" suffix(,)
    0}},
};

const struct dashboard_asset *dashboard_assets(size_t *count) {
    *count = sizeof assets / sizeof *assets;
    return assets;
}

// scripts/install-dependencies makes the archives from Debian's packages.
static const unsigned char novnc[] = {
#if __has_embed("../../../../.build/novnc.tar")
#embed "../../../../.build/novnc.tar" suffix(,)
#endif
    0};

const unsigned char *dashboard_novnc_archive(size_t *size) {
    *size = sizeof novnc - 1;
    return novnc;
}

static const unsigned char xterm[] = {
#if __has_embed("../../../../.build/xterm.tar")
#embed "../../../../.build/xterm.tar" suffix(,)
#endif
    0};

const unsigned char *dashboard_xterm_archive(size_t *size) {
    *size = sizeof xterm - 1;
    return xterm;
}
