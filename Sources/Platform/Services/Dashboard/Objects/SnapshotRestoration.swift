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
    /// - Parameters:
    ///   - item: of `ObjectBrowser`, in a snapshot.
    ///   - start: how many keys earlier requests have skipped, a colon, and the token of the next page.
    func run(_ item: JSONValue, keepsNew: Bool, after start: String?) throws -> String {
        let part = (item["is_folder"] == true ? "prefix=" : "key=") + RequestTarget.encoded(item.at(["key"]).plain)
        let path =
            "s3:/\(RequestTarget.encoded(item.at(["live_bucket"]).plain))?snapshot-restore"
            + "&name=\(RequestTarget.encoded(item.at(["snapshot"]).plain))&\(part)&keep-new=\(keepsNew)"
        let deadline = ContinuousClock.now + (page.request.isScripted ? .zero : Self.maxDuration)
        let earlier = start?.split(separator: ":", maxSplits: 1) ?? []
        var skipped = earlier.first.flatMap { UInt32($0) }.map(Int.init) ?? 0
        var token = earlier.last.map(String.init)
        while true {
            let result = try page.api.json(
                "POST", path + (token.map { "&continuation-token=" + RequestTarget.encoded($0) } ?? ""))
            page.changedObjects += ["restored", "deleted", "versions"].reduce(0) { $0 + (result[$1]?.integer ?? 0) }
            try requireNoFailures(in: result)
            skipped += result["skipped"]?.integer ?? 0
            guard let next = result["next"]?.string else { return Self.notes(on: result, skipped: skipped) }
            guard ContinuousClock.now < deadline else { throw ObjectBrowser.Unfinished(lastKey: "\(skipped):\(next)") }
            token = next
        }
    }

    private func requireNoFailures(in result: JSONValue) throws {
        let failures = result.at(["failed"]).elements.map { "\($0.at(["key"]).plain): \($0.at(["error"]).plain)" }
        guard !failures.isEmpty else { return }
        let advice = "`ringfort bucket snapshot restore` goes on after such failures."
        let lines = ["The restore has stopped, because these failed:"] + failures.prefix(Self.maxNamedFailures)
        throw Fault.conflict((lines + [advice]).joined(separator: "\n"))
    }

    private static func notes(on result: JSONValue, skipped: Int) -> String {
        let (undo, settings) = (result.at(["undo"]).plain, result.at(["changedSettings"]).plain)
        return (undo.isEmpty ? "Nothing had changed." : "The snapshot \(undo) keeps the state before.")
            + (skipped == 0 ? "" : " Left \(skipped) object(s) that clients have written meanwhile.")
            + (settings.isEmpty ? "" : " Check the settings that have changed since: \(settings).")
    }
}
