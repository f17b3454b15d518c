import Glibc

/// Tells where the dashboard is and how to sign in.
package struct DashboardLine {
    package let url: String
    package let data: String
    /// Known on the start that sets it.
    package let password: [UInt8]?

    package init(url: String, data: String, password: [UInt8]?) {
        self.url = url
        self.data = data
        self.password = password
    }

    /// On a terminal it is the first line. Scripts get their `ready` line first, and no password.
    static var isFirst: Bool { isatty(STDOUT_FILENO) == 1 }

    package var text: String {
        let shown = Self.isFirst ? password.map { "password " + String(decoding: $0, as: UTF8.self) } : nil
        return "Dashboard \(url) (user admin, \(shown ?? "password in \(data)/openrc"))"
    }
}
