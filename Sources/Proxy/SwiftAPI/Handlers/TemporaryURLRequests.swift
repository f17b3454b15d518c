import Access
import HTTPServer
import NIOCore
import StorageWire

/// A key that users have left with their account or a container, to sign with.
struct SigningKey: Equatable {
    var key: [UInt8]
    var pass: Pass
}

extension GatewayRequest {
    /// Lets a request with a temporary URL do what that is signed for, or answers 401.
    func enter(by parameters: QueryParameters, then: @escaping () -> Void) {
        do throws(OperationError) {
            let url = try TemporaryURL(parameters, now: gateway.now(), client: exchange.remoteAddress?.ipAddress)
            guard let name = signedName(url), TemporaryURL.methods.contains(where: { head.methodBytes.equals($0) })
            else { throw TemporaryURL.invalid }
            findSigningKeys(account: name.account, container: name.container) { [self] keys in
                let key = keys.first { url.isSigned(by: $0.key, method: head.method, name) }
                guard let key else { return fail(TemporaryURL.invalid) }
                pass = key.pass
                call = SwiftCall(temporaryURL: url)
                let forbidden = TemporaryURL.forbiddenHeaders.first { head.value(of: $0) != nil }
                if let forbidden, head.method != .get, head.method != .head {
                    let header = MetadataName.canonical(Array("\(forbidden)".utf8))
                    let text = "The header '\(String(decoding: header, as: UTF8.self))' is not allowed in this tempurl"
                    return fail(OperationError.page(.invalid, text))
                }
                then()
            }
        } catch {
            fail(error)
        }
    }

    /// What the signature has to name: an object, or with an empty prefix the whole container.
    private func signedName(_ url: TemporaryURL) -> ObjectName? {
        switch endpoint {
        case .object(let account, let container, let object) where object.contains { $0 != UInt8(ascii: "/") }:
            return ObjectName(account: account, container: container, object: object)
        case .container(let account, let container) where self is SiteGet && url.prefix == []:
            return ObjectName(account: account, container: container, object: [])
        case .info, .healthcheck, .auth, .account, .container, .object: return nil
        }
    }

    /// Those of the account, which open all of it, and those of the container. Answers 503 when they can't be had.
    func findSigningKeys(account: [UInt8], container: [UInt8], then: @escaping ([SigningKey]) -> Void) {
        guard !gateway.users.isSuspended(storageAccount: account, now: gateway.now()) else { return then([]) }
        TableRead.run(loop, TableTarget(cluster: loop.cluster, account: account)) { [self] outcome in
            guard case .state(let state) = outcome else {
                if case .unavailable(let failure) = outcome { fail(failure) }
                return
            }
            find(account: account, container: container) { [self] result in
                switch result {
                case .failure(let failure): fail(failure)
                case .success(let facts):
                    let ofAccount = [
                        state.head?.value(of: "X-Account-Meta-Temp-Url-Key"),
                        state.head?.value(of: "X-Account-Meta-Temp-Url-Key-2"),
                    ].compactMap { $0 }.map { SigningKey(key: $0, pass: Pass(account: account)) }
                    let ofContainer = [
                        facts?.head.value(of: "X-Container-Meta-Temp-Url-Key"),
                        facts?.head.value(of: "X-Container-Meta-Temp-Url-Key-2"),
                    ].compactMap { $0 }.map {
                        SigningKey(key: $0, pass: Pass(account: account, container: container))
                    }
                    then(ofAccount + ofContainer)
                }
            }
        }
    }
}
