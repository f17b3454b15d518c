import PlatformKit

/// Version discovery. Clients that name no microversion expect an older form.
enum Versions {
    /// The one major version.
    struct VersionView: Document {
        static let envelope: Envelope = "version"

        var id = "v1"
        var status = "stable"
        @Field(.omitsNil) var minVersion: String?
        @Field(.omitsNil) var maxVersion: String?
        var links: [LinkView] = []
    }

    /// The list in its older form.
    struct OlderList: Document {
        var values: [VersionView] = []
    }

    static let known = Microversion(1, 0)...Microversion(1, 1)

    static var routes: [Route] {
        [Route(.get, "/", .open, [300, .returns("versions")], run: list), Route(.get, "/v1", .open, run: show)]
    }

    private static func list(_ call: Call) -> Either<[VersionView], OlderList> {
        let version = show(call)
        return version.minVersion == nil ? .second(OlderList(values: [version])) : .first([version])
    }

    private static func show(_ call: Call) -> VersionView {
        var view = VersionView()
        view.links = [LinkView("self", "\(call.base)/v1/")]
        guard call.header("openstack-api-version") != nil else { return view }
        view.status = "CURRENT"
        view.minVersion = known.lowerBound.description
        view.maxVersion = known.upperBound.description
        return view
    }
}
