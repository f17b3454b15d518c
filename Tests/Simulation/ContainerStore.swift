import NIOCore
import Proxy
import StorageWire

/// Containers as clients make and delete them: what the Swift API does for its requests, in the same order.
extension Store {
    enum Deletion: Equatable {
        case done
        case missing
        case notEmpty
        case unavailable(String)
    }

    private static let item = Array("X-Container-Meta-Number".utf8)
    /// Each PUT leaves one of its own, which ends with the container.
    private static let mark = Array("X-Container-Meta-Mark-".utf8)

    private var account: TableTarget { TableTarget(cluster: proxy.cluster, account: Key.account) }

    private func target(_ container: [UInt8]) -> TableTarget {
        TableTarget(cluster: proxy.cluster, account: Key.account, container: container)
    }

    /// Makes a container or changes it.
    func make(
        _ container: [UInt8], in account: [UInt8] = Key.account, _ number: Int,
        _ completion: @escaping (Written) -> Void
    ) {
        let target = TableTarget(cluster: proxy.cluster, account: account, container: container)
        let value = Array("\(number)".utf8)
        let metadata = [
            ObjectHead.Header(name: Self.item, value: value), ObjectHead.Header(name: Self.mark + value, value: value),
        ]
        proxy.spawn {
            do {
                let state = try await proxy.replicas.read(target)
                let change = try await ContainerChanges(proxy, target).put(policy: 0, metadata: metadata, state: state)
                if case .stored = change { completion(.done) } else { completion(.unavailable("\(change)")) }
            } catch { completion(.unavailable("\(error)")) }
        }
    }

    /// Deletes a container that is there and has no objects.
    func remove(_ container: [UInt8], _ completion: @escaping (Deletion) -> Void) {
        proxy.spawn {
            do {
                switch try await ContainerChanges(proxy, target(container)).remove() {
                case .stored: completion(.done)
                case .missing, .deleted: completion(.missing)
                case .notEmpty: completion(.notEmpty)
                case .policyConflict: completion(.unavailable("policyConflict"))
                }
            } catch { completion(.unavailable("\(error)")) }
        }
    }

    /// The number that a container was given last, if it is there.
    func look(at container: [UInt8], _ completion: @escaping (Found) -> Void) {
        proxy.spawn {
            let state: TableState
            do { state = try await proxy.replicas.read(target(container)) } catch {
                return completion(.unavailable("\(error)"))
            }
            guard state.isLive else { return completion(.register(.absent)) }
            let value = state.head?.value(of: "X-Container-Meta-Number") ?? []
            guard let number = Int(String(decoding: value, as: UTF8.self)) else {
                return completion(.damaged("a container without its metadata"))
            }
            let marks = (state.head?.metadata ?? []).filter { !$0.value.isEmpty && $0.name.starts(with: Self.mark) }
            let oldest = marks.compactMap { Int(String(decoding: $0.value, as: UTF8.self)) }.min()
            completion(.register(Register(body: number, type: oldest ?? 0)))
        }
    }

    /// The names of the account's containers; nil: no answer.
    func containers(_ completion: @escaping (Set<[UInt8]>?) -> Void) {
        proxy.spawn {
            let page = try? await proxy.replicas.page(account, after: [], limit: 10_000)
            completion(page.map { Set($0.rows.map(\.name)) })
        }
    }
}
