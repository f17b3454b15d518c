package import ArgumentParser
import Glibc
import JSON
import Login

/// The options of a command that works on a node, and through a login on any other machine.
///
///     @OptionGroup var options: AdminOptions
///     func run() throws { try options.show(ListLimits()) }
package struct AdminOptions: ParsableArguments {
    /// After parsing, `nil` exactly if the command goes through a cloud port.
    @Option(
        help: ArgumentHelp(
            "The node's data directory.",
            discussion: """
                Defaults to RINGFORT_DATA, then to the directory of the package's service. A machine without a node \
                uses OS_AUTH_URL, OS_CLOUD or the saved login.
                """, valueName: "dir"),
        completion: .directory)
    package var data: String?

    @Option(help: ArgumentHelp("Use this saved login, even on a node.", valueName: "name"), completion: .logins)
    var login: String?

    @Flag(help: "Print the result as JSON.")
    package var json = false

    /// Made by `ringfort init`, and visible to every user.
    private static let enabledService = "/etc/systemd/system/multi-user.target.wants/ringfort.service"

    package init() {}

    package mutating func validate() throws {
        let isOpen = data == nil && login == nil
        let target = try AdminTarget(
            data: data, login: login, configured: isOpen ? DataOptions.configuredDirectory() : nil,
            packageNode: Self.packageNode,
            hasCloud: CloudAccessOptions.hasCloudVariable || !SavedLogin.names.isEmpty)
        guard case .node(let directory) = target else { return }
        data = directory
        FileOwner.actAsOwner(of: directory)
    }

    /// The package makes its directory on a laptop too, and only its own user can look into it.
    private static var packageNode: AdminTarget.PackageNode {
        if access(DataOptions.packageDirectory + "/cluster.json", F_OK) == 0 { return .present }
        return errno == EACCES && access(enabledService, F_OK) == 0 ? .closed : .absent
    }

    /// Signs in, unless the command acts on a node.
    ///
    /// - Parameter announcing: says on standard error which cluster that is, if there could be any doubt.
    package func connect(announcing: Bool) throws -> AdminClient {
        if let data {
            if announcing, !SavedLogin.names.isEmpty { Terminal.say("Using the node in \(data), not a saved login.") }
            return .node(data: data)
        }
        let session = try CloudAccessOptions.signIn(data: nil, cloud: nil, login: login)
        if announcing { Terminal.say("Using the cloud at \(session.origin.printable).") }
        return .cloud(session)
    }

    /// Sends a request, and prints its report. A change says first which cluster it goes to, and then calls `confirm`.
    @discardableResult
    package func show<Request: AdminRequest>(_ request: Request, confirm: () throws -> Void = {}) throws -> AdminReport
    where Request.Response == AdminReport {
        let client = try connect(announcing: !Request.route.isRead)
        try confirm()
        let report = try client.send(request)
        for line in json ? [report.document.text] : report.lines.map(\.printable) { print(line) }
        if let note = report.note {
            Terminal.flush()
            Terminal.say(note.printable)
        }
        return report
    }
}
