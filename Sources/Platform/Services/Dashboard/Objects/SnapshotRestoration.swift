import JSON
import PlatformKit

/// Restores a bucket, a folder or an object of a snapshot, page by page.
struct SnapshotRestoration {
    let page: Page

    /// For a browser without the page's script, which otherwise asks for each page and shows the progress.
    private static let maxDuration = Duration.seconds(45)
    private static let maxNamedFailures = 10

    /// Returns what the user should know afterwards.
    ///
    /// - Parameter item: of `ObjectBrowser`, in a snapshot.
    func run(_ item: JSONValue, keepsNew: Bool, after start: String?) throws -> String {
        let part = (item["is_folder"] == true ? "prefix=" : "key=") + RequestTarget.encoded(item.at(["key"]).plain)
        let path =
            "s3:/\(RequestTarget.encoded(item.at(["live_bucket"]).plain))?snapshot-restore"
            + "&name=\(RequestTarget.encoded(item.at(["snapshot"]).plain))&\(part)&keep-new=\(keepsNew)"
        let deadline = ContinuousClock.now + (page.request.isScripted ? .zero : Self.maxDuration)
        var token = start
        while true {
            let result = try page.api.json(
                "POST", path + (token.map { "&continuation-token=" + RequestTarget.encoded($0) } ?? ""))
            page.changedObjects += ["restored", "deleted", "versions"].reduce(0) { $0 + (result[$1]?.integer ?? 0) }
            try requireNoFailures(in: result)
            token = result["next"]?.string
            guard token != nil else { return Self.notes(on: result) }
            guard ContinuousClock.now < deadline else { throw ObjectBrowser.Unfinished(lastKey: token) }
        }
    }

    private func requireNoFailures(in result: JSONValue) throws {
        let failures = result.at(["failed"]).elements.map { "\($0.at(["key"]).plain): \($0.at(["error"]).plain)" }
        guard !failures.isEmpty else { return }
        let advice = "`ringfort bucket snapshot restore` goes on after such failures."
        let lines = ["The restore has stopped, because these failed:"] + failures.prefix(Self.maxNamedFailures)
        throw Fault.conflict((lines + [advice]).joined(separator: "\n"))
    }

    private static func notes(on result: JSONValue) -> String {
        let (undo, settings) = (result.at(["undo"]).plain, result.at(["changedSettings"]).plain)
        return (undo.isEmpty ? "Nothing had changed." : "The snapshot \(undo) keeps the state before.")
            + (settings.isEmpty ? "" : " Check the settings that have changed since: \(settings).")
    }
}
