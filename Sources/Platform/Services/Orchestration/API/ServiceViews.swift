import PlatformKit

extension Dialect {
    /// Errors name their place as those in templates do.
    static let heat = Dialect { dialect in
        dialect.timeFormat = .secondsWithZone
        dialect.fault = { .invalid(($0.path + [$0.reason]).joined(separator: ": ")) }
    }
}

/// An error as Heat reports it.
struct FaultView: Document {
    struct Cause: Document {
        var type = ""
        var message = ""
        var traceback = Null()
    }

    var code = 0
    var title = ""
    var explanation = ""
    var error = Cause()
}

extension FaultView {
    init(_ fault: Fault, title: String) {
        self.init()
        code = Int(fault.status)
        self.title = title
        explanation = fault.message
        error.type = fault.name ?? (fault.status == 400 ? "StackValidationFailed" : title.filter { $0 != " " })
        error.message = fault.message
    }
}

/// The only version of the API.
struct VersionView: Document {
    static let envelope: Envelope = "version"
    var id = "v1.0"
    var status = "CURRENT"
    var links: [LinkView] = []
}

/// The release of the service.
struct BuildView: Document {
    struct Part: Document { var revision = "" }

    var api = Part()
    var engine = Part()
}
