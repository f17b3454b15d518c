import PlatformKit
import ServiceAPI

extension Fault {
    /// An error with the type that Neutron's clients know it by.
    static func named(_ status: UInt16, _ name: String, _ message: String) -> Fault {
        var fault = Fault(status, message)
        fault.name = name
        fault.code = NetworkFault.code(of: name)
        return fault
    }

    static func invalidInput(_ reason: String) -> Fault {
        named(400, "InvalidInput", "Invalid input for operation: \(reason).")
    }

    static func badRequest(_ message: String) -> Fault { named(400, "BadRequest", message) }

    /// For a request that does not have the form that the API describes.
    static func malformed(_ message: String) -> Fault { named(400, "HTTPBadRequest", message) }

    static func invalidFilter(_ name: String) -> Fault {
        malformed("[\(name.prefix(80))] is invalid attribute for filtering")
    }

    static func notAuthorized(_ action: String) -> Fault {
        named(403, "PolicyNotAuthorized", "rule:\(action) is disallowed by policy")
    }

    /// In Neutron's words.
    fileprivate static func refusing(_ error: InvalidField) -> Fault {
        switch error.problem {
        case .value(let reason):
            malformed(error.path.first.map { "Invalid input for \($0.prefix(80)). Reason: \(reason)" } ?? reason)
        case .missing(let name): malformed("Failed to parse request. Required attribute '\(name)' not specified")
        case .unknown(let names): malformed("Unrecognized attribute(s) '\(names.joined(separator: ", ").prefix(255))'")
        case .readOnly(let name) where error.use == .update: malformed("Cannot update read-only attribute \(name)")
        case .readOnly(let name): malformed("Attribute '\(name)' not allowed in POST")
        case .adminOnly(let name): notAuthorized(name)
        }
    }
}

extension Dialect {
    /// Of the networking and the load balancer API.
    static let neutron = Dialect {
        $0.showsAllToSystemReaders = true
        $0.fault = Fault.refusing
    }
}

/// An error of the networking API.
struct NeutronErrorView: Document {
    static let envelope: Envelope = "NeutronError"

    var type = ""
    var message = ""
    var detail = ""

    static func of(_ fault: Fault, title: String) -> Self {
        let usual = fault.status == 403 ? "PolicyNotAuthorized" : "HTTP" + title.filter(\.isLetter)
        return Self(type: fault.name ?? usual, message: fault.message)
    }
}

/// An error of the load balancer API.
struct OctaviaErrorView: Document {
    var faultcode = ""
    var faultstring = ""
    var debuginfo = Null()

    static func of(_ fault: Fault, title: String) -> Self {
        Self(faultcode: fault.status < 500 ? "Client" : "Server", faultstring: fault.message)
    }
}
