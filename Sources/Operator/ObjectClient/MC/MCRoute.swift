/// A command of MinIO's client `mc`, which start scripts run.
struct MCRoute: Sendable {
    /// A flag's long name comes first, and then its other spellings.
    struct Flag {
        let names: [Substring]
        let takesValue, repeats: Bool

        /// `recursive|r` is a switch, `region=` takes a value, and `exclude=*` takes several.
        init(_ text: Substring) {
            names = text.prefix { $0 != "=" }.split(separator: "|")
            takesValue = text.contains("=")
            repeats = text.hasSuffix("*")
        }
    }

    /// The command's words, and then its older forms.
    let names: [Substring]
    /// Brackets mark an optional argument, and dots one that repeats.
    let arguments: String
    let flags: [Flag]
    let run: @Sendable (MCCall) throws -> Void

    private init(
        _ names: String, _ arguments: String, _ flags: String = "", _ run: @escaping @Sendable (MCCall) throws -> Void
    ) {
        self.names = names.split(separator: "|")
        self.arguments = arguments
        self.flags = flags.split(separator: " ").map(Flag.init)
        self.run = run
    }

    var argumentCounts: ClosedRange<Int> {
        let words = arguments.split(separator: " ")
        return words.count { !$0.hasPrefix("[") }...(arguments.contains("...") ? .max : words.count)
    }

    var usage: String {
        let options = flags.map { "[--\($0.names[0])\($0.takesValue ? " VALUE" : "")]" }
        return (["mc \(names[0])"] + options + [arguments]).joined(separator: " ")
    }

    /// There are no colors and no pager to turn off.
    static let globalFlags = "config-dir|C= quiet|q json insecure no-color disable-pager|dp help|h version|v"
        .split(separator: " ").map(Flag.init)

    private static let uploadFlags = "attr= tags= storage-class|sc="
    private static let keyFlags = "secret-key= policy= name= description|comment= expiry= expiry-duration="
    private static let eventFlags = "event= prefix= suffix="
    private static let holderFlags = "user|u= group|g="
    private static let ruleFlags = """
        id= prefix= tags= size-lt= size-gt= expire-days|expiry-days= expire-delete-marker|expired-object-delete-marker \
        transition-days= transition-tier|storage-class= noncurrent-expire-days|noncurrentversion-expiration-days= \
        noncurrent-expire-newer= noncurrent-transition-days= noncurrent-transition-tier=
        """

    /// After a command's first word, `ls` stands for `list` and `rm` for `remove`.
    static let table: [MCRoute] = [
        MCRoute(
            "alias set|config host add", "ALIAS URL [ACCESS_KEY] [SECRET_KEY] [API]", "api= path|lookup=", MCAliases.set
        ),
        MCRoute("alias list|config host list", "[ALIAS]", "", MCAliases.list),
        MCRoute("alias remove|config host remove", "ALIAS", "", MCAliases.remove),
        MCRoute("ready", "ALIAS", "cluster-read maintenance", MCServer.ready),
        MCRoute("ping", "ALIAS", "count|c= error-count|e= exit|x interval|i=", MCServer.ping),

        MCRoute("mb", "TARGET...", "ignore-existing|p region= with-lock|l with-versioning", MCBuckets.make),
        MCRoute("rb", "TARGET...", "force", MCBuckets.remove),
        MCRoute("ls", "TARGET...", "recursive|r versions summarize", MCListings.list),
        MCRoute("stat", "TARGET...", "version-id|vid=", MCListings.stat),
        MCRoute("find", "TARGET...", "name=", MCListings.find),
        MCRoute("du", "TARGET...", "", MCListings.usage),
        MCRoute("cat", "TARGET...", "version-id|vid=", MCTransfers.cat),
        MCRoute("pipe", "TARGET", uploadFlags, MCTransfers.pipe),
        MCRoute("cp", "SOURCE... TARGET", "recursive|r preserve|a version-id|vid= " + uploadFlags, MCTransfers.copy),
        MCRoute("mv", "SOURCE... TARGET", "recursive|r preserve|a", MCTransfers.copy),
        MCRoute(
            "mirror", "SOURCE TARGET", "overwrite remove preserve|a dry-run|fake exclude=* " + uploadFlags,
            MCTransfers.mirror),
        MCRoute("rm", "TARGET...", "recursive|r force versions dangerous dry-run|fake older-than=", MCTransfers.remove),

        MCRoute("anonymous set|policy set", "PERMISSION TARGET", "", MCBuckets.setAccess),
        MCRoute("policy download|policy upload|policy public|policy none", "TARGET", "", MCBuckets.setAccess),
        MCRoute("anonymous get|policy get", "TARGET", "", MCBuckets.showAccess),
        MCRoute("anonymous list|policy list", "TARGET", "", MCBuckets.listAccess),
        MCRoute("anonymous set-json|policy set-json", "FILE TARGET", "", MCBuckets.setPolicy),
        MCRoute("anonymous get-json|policy get-json", "TARGET", "", MCBuckets.showPolicy),
        MCRoute("version enable", "TARGET", "", MCBuckets.versioning),
        MCRoute("version suspend", "TARGET", "", MCBuckets.versioning),
        MCRoute("version info", "TARGET", "", MCBuckets.versioning),
        MCRoute("retention set", "MODE VALIDITY TARGET", "default", MCBuckets.setRetention),
        MCRoute("encrypt set", "sse-s3|sse-kms [KEY] TARGET", "", MCBuckets.setEncryption),
        MCRoute("cors set", "TARGET FILE", "", MCBuckets.setCORS),
        MCRoute("tag set", "TARGET TAGS", "", MCBuckets.setTags),
        MCRoute("ilm rule add|ilm add", "TARGET", ruleFlags, MCLifecycle.add),
        MCRoute("ilm rule list|ilm list", "TARGET", "", MCLifecycle.list),
        MCRoute("ilm rule remove|ilm remove", "TARGET", "id= all force", MCLifecycle.remove),
        MCRoute("ilm rule import|ilm import", "TARGET", "", MCLifecycle.replace),
        MCRoute("ilm rule export|ilm export", "TARGET", "", MCLifecycle.export),
        MCRoute("event add", "TARGET ARN", "ignore-existing|p " + eventFlags, MCEvents.add),
        MCRoute("event list", "TARGET [ARN]", "", MCEvents.list),
        MCRoute("event remove", "TARGET [ARN]", "force " + eventFlags, MCEvents.remove),

        MCRoute("admin info", "ALIAS", "", MCServer.info),
        MCRoute("admin config set", "ALIAS KEY [SETTING...]", "", MCServer.configure),
        MCRoute("admin config get", "ALIAS KEY", "", MCServer.showConfiguration),
        MCRoute("admin config reset", "ALIAS KEY [SETTING...]", "", MCServer.configure),
        MCRoute("admin service restart", "ALIAS", "wait|w", MCServer.restart),
        MCRoute("admin user add", "ALIAS [USER] [SECRET_KEY]", "", MCUsers.add),
        MCRoute("admin user info", "ALIAS USER", "", MCUsers.show),
        MCRoute("admin user list", "ALIAS", "", MCUsers.list),
        MCRoute("admin user enable", "ALIAS USER", "", MCUsers.setStatus),
        MCRoute("admin user disable", "ALIAS USER", "", MCUsers.setStatus),
        MCRoute("admin user remove", "ALIAS USER", "", MCUsers.remove),
        MCRoute("admin group add", "ALIAS GROUP USER...", "", MCUsers.changeGroup),
        MCRoute("admin group remove", "ALIAS GROUP [USER...]", "", MCUsers.changeGroup),
        MCRoute("admin group info", "ALIAS GROUP", "", MCUsers.showGroup),
        MCRoute("admin group list", "ALIAS", "", MCUsers.listGroups),
        MCRoute("admin policy create|admin policy add", "ALIAS POLICY FILE", "", MCPolicies.create),
        MCRoute("admin policy info", "ALIAS POLICY", "", MCPolicies.show),
        MCRoute("admin policy list", "ALIAS", "", MCPolicies.list),
        MCRoute("admin policy remove", "ALIAS POLICY", "", MCPolicies.remove),
        MCRoute("admin policy attach", "ALIAS POLICY...", holderFlags, MCPolicies.attach),
        MCRoute("admin policy detach", "ALIAS POLICY...", holderFlags, MCPolicies.attach),
        MCRoute("admin policy entities", "ALIAS", holderFlags + " policy|p=", MCPolicies.listHolders),
        MCRoute("admin policy set", "ALIAS POLICY user=NAME|group=NAME", "", MCPolicies.replace),
        MCRoute(
            "admin accesskey create|admin user svcacct add", "ALIAS [USER]", "access-key= " + keyFlags, MCKeys.create),
        MCRoute(
            "admin accesskey edit|admin user svcacct edit|admin user svcacct set", "ALIAS ACCESS_KEY", keyFlags,
            MCKeys.edit),
        MCRoute("admin accesskey info|admin user svcacct info", "ALIAS ACCESS_KEY", "", MCKeys.show),
        MCRoute("admin accesskey list|admin user svcacct list", "ALIAS USER", "", MCKeys.list),
        MCRoute("admin accesskey remove|admin user svcacct remove", "ALIAS ACCESS_KEY", "", MCKeys.remove),
    ]
}
