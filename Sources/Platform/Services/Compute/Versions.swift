import PlatformKit

/// Version discovery. What a microversion changes is declared by the routes and documents that it concerns.
enum Versions {
    static let newest = Microversion(2, 96)

    static let all = Microversions(
        of: "compute", Microversion(2, 1)...newest, oldHeader: "X-OpenStack-Nova-API-Version")

    static var routes: [Route] {
        let paths = ["v2", "v2.1"]
        let list = Route(.get, "/", .open) { (call: Call) in paths.map { VersionView($0, call) } }
        return [list] + paths.map { path in Route(.get, "/\(path)", .open) { (call: Call) in show(path, call) } }
    }

    /// Version 2.0 is the same as microversion 2.1.
    static func resolve(_ path: [String]) -> [String] {
        path.count > 1 && path[0] == "v2" ? ["v2.1"] + path.dropFirst() : path
    }

    static var extensionRoutes: [Route] {
        let rule = Rule.anybody("os_compute_api:extensions")
        return [
            Route(.get, "/extensions", rule) { (_: Call) in extensions.map(view) },
            Route(.get, "/extensions/{id}", rule, run: showExtension),
        ]
    }

    private static func show(_ path: String, _ call: Call) -> VersionView {
        var view = VersionView(path, call)
        view.mediaTypes = [.init(type: "application/vnd.openstack.compute+json;version=\(path.dropFirst())")]
        return view
    }

    private static func showExtension(_ call: Call) throws -> ExtensionView {
        guard extensions.contains(call["id"]) else { throw Fault.notFound("Extension", call["id"]) }
        return view(call["id"])
    }

    private static func view(_ alias: String) -> ExtensionView {
        let words = alias.split(separator: "-").dropFirst().map { $0.prefix(1).uppercased() + String($0.dropFirst()) }
        return ExtensionView(alias: alias, name: words.joined())
    }

    private static let extensions = """
        OS-DCF OS-EXT-AZ OS-EXT-IPS OS-EXT-IPS-MAC OS-EXT-SRV-ATTR OS-EXT-STS OS-FLV-DISABLED OS-FLV-EXT-DATA \
        OS-SCH-HNT OS-SRV-USG os-admin-actions os-aggregates os-attach-interfaces os-availability-zone \
        os-block-device-mapping-v2-boot os-config-drive os-console-output os-consoles os-create-backup \
        os-deferred-delete os-evacuate os-extended-volumes os-flavor-access os-flavor-extra-specs os-flavor-manage \
        os-flavor-rxtx os-flavor-swap os-hosts os-hypervisors os-instance-actions os-keypairs os-lock-server \
        os-migrate-server os-migrations os-multiple-create os-pause-server os-quota-class-sets os-quota-sets \
        os-rescue os-security-groups os-server-diagnostics os-server-external-events os-server-group-quotas \
        os-server-groups os-server-password os-server-start-stop os-services os-shelve os-simple-tenant-usage \
        os-suspend-server os-used-limits os-user-data os-user-quotas os-volumes
        """.split(separator: " ").map(String.init)
}

/// A major version of the API.
private struct VersionView: Document {
    struct MediaType: Document {
        var base = "application/json"
        var type = ""
    }

    static let envelope: Envelope = "version"

    var id = "v2.0"
    var status = "SUPPORTED"
    var version = ""
    var minVersion = ""
    var updated = "2013-07-23T11:33:21Z"
    var links: [LinkView] = []
    @Field(["media-types", .omitsNil]) var mediaTypes: [MediaType]?
}

extension VersionView {
    init(_ path: String, _ call: Call) {
        self.init()
        links = [LinkView("self", "\(call.base)/\(path)/")]
        guard path != "v2" else { return }
        id = path
        status = "CURRENT"
        version = "\(Versions.newest)"
        minVersion = "2.1"
    }
}

/// An extension of version 2.0, all of which are a part of 2.1.
private struct ExtensionView: Document {
    static let envelope: Envelope = "extension"

    var alias = ""
    var name = ""
    var description = ""
    var links: [LinkView] = []
    var namespace = "http://docs.openstack.org/compute/ext/fake_xml"
    var updated = "2014-12-03T00:00:00Z"
}
