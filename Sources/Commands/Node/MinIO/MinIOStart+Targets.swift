import ClusterMap
import CommandKit
import Daemon
import LocalNode
import Logging
import Membership
import Node
import Proxy
import ProxyRouter

extension MinIOStart {
    /// Replaces the targets of the last start's variables by today's, and opens `mc admin config`.
    ///
    /// A target that cannot work is logged and left out, so that rules for it are refused.
    func applyTargets(to member: Member, logger: Logger) throws {
        let service = member.map
        member.proxy?.application.gateway.minio.value = MinIOControls(sessionLifetime: server.sessionLifetime) {
            Self.editTargets(of: service, $0, then: $1)
        }
        func report(_ problem: String) {
            logger.error("A notification target of MinIO gets no events", metadata: ["problem": "\(problem)"])
        }
        for variable in server.targets.unsupported {
            report("\(variable): only webhooks are taken over; the setting notifications.targets also takes AMQP")
        }
        var entries: [String] = []
        for (name, values) in server.targets.webhooks.sorted(by: { $0.key < $1.key }) {
            var webhook = MinIOWebhook(name: name)
            do { try webhook.apply(values) } catch {
                if webhook.isEnabled { report("\(name): \(error)") }
                continue
            }
            entries.append(webhook.entry)
        }
        let (name, value) = (Setting.variableTargets.rawValue, entries.joined(separator: ";"))
        guard let map = service.map, map.settings[name] ?? "" != value else { return }
        guard map.formats >= .release1Point1 else {
            return report("MINIO_NOTIFY_WEBHOOK_* needs `ringfort upgrade finish`, and then a restart")
        }
        do { _ = try MapChanger(service).change(.changeSettings([name: value])) } catch {
            throw CommandError("cannot apply the variables MINIO_NOTIFY_WEBHOOK_*: \(error)")
        }
    }

    /// Starts over if the map changes meanwhile, so that of two commands at once neither undoes the other.
    private static func editTargets(
        of service: MapService, _ edit: @escaping MinIOControls.Edit, attempts: Int = 10,
        then: @escaping MinIOControls.Completion
    ) {
        guard let map = service.map else { return then(.failure(MapRefusal("this node has no cluster map"))) }
        let name = Setting.notificationTargets.rawValue
        let edited = Result { try edit(map.settings[name] ?? "") }
        guard case .success(let value) = edited, value != map.settings[name] ?? "" else { return then(edited) }
        service.propose(.changeSettings([name: value]), checked: Int(clamping: map.version)) { result in
            if case .failure(let error) = result, error as? MapRefusal == .overtaken, attempts > 1 {
                return editTargets(of: service, edit, attempts: attempts - 1, then: then)
            }
            then(result.map { _ in value })
        }
    }
}
