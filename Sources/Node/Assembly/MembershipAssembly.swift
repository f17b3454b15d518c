import Access
import ClusterMap
package import Daemon
import Glibc
import LocalNode
package import Logging
package import Membership
import Proxy

extension ChangeChecks {
    /// Checks against this machine's file system and this program's proxy.
    package static let system = ChangeChecks(
        folder: { try checkFolder($0) }, settings: { try checkSettings($0, in: $1) })

    /// Creates the directory, but not its parent: without a mounted disk, that would be on the wrong one.
    private static func checkFolder(_ folder: String) throws {
        let parent = folder.split(separator: "/").dropLast().reduce("") { "\($0)/\($1)" }
        var facts = stat()
        guard stat(parent.isEmpty ? "/" : parent, &facts) == 0, facts.st_mode & S_IFMT == S_IFDIR else {
            throw MapRefusal("there is no folder \(parent): is the disk mounted?")
        }
        do { try ClusterDirectory.expectUsable(folder) } catch { throw MapRefusal("\(error)") }
    }

    private static func checkSettings(_ values: [String: String], in map: ClusterMap) throws {
        if let problem = Setting.problems(in: values).first { throw MapRefusal(problem) }
        if map.formats < .release1Point1, NotificationTargets.areUnknownToRelease1(in: values) {
            throw MapRefusal("release 1.0 does not start with such a target: run `ringfort upgrade finish` first")
        }
        // Proxies would have to go on without them.
        do { _ = try SettingsInForce(map.proxySettings) } catch { throw MapRefusal("\(error)") }
        do { _ = try map.auditSettings } catch { throw MapRefusal("\(error)") }
    }
}

extension ClusterDirectory {
    /// Brings this directory to the store's formats. Throws if this program does not know them.
    package func adopt(_ level: FormatLevel, logger: Logger) throws {
        guard level <= .current else {
            throw CommandError("the cluster has finished its upgrade to \(level): install that version on this node")
        }
        // A full disk must not stop the node. The next map or start tries again.
        do { try migrate(to: level) } catch {
            logger.error("Failed to migrate the data directory", metadata: ["level": "\(level)", "error": "\(error)"])
        }
    }

    /// What this node gives to one that joins.
    func joinSecrets(_ identity: ClusterIdentity, peerKey: ClusterKey?) -> JoinService.Secrets {
        JoinService.Secrets(
            identity: identity.json, clusterKey: identity.accessKey, peerKey: peerKey,
            usersFile: { try AtomicFile.read(users(identity).path, limit: UserFile.maxFileLength) ?? [] },
            firstKey: { try ReadyLine.firstKey(in: self) })
    }
}
