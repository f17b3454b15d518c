package import PlatformKit

/// The end of an error message that can name a host, its address or its files. Only administrators see it.
///
/// It is a part of the message because that is all that a failed job stores.
package enum HostDetail {
    private static let marker = " Details for administrators: "

    package static func added(_ detail: String, to message: String) -> String { message + marker + detail }

    package static func removed(from message: String) -> String {
        message.firstRange(of: marker).map { String(message[..<$0.lowerBound]) } ?? message
    }

    package static func shown(_ message: String, to call: Call) -> String {
        call.caller?.isAdmin == true ? message : removed(from: message)
    }
}
