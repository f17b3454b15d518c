package import Access
import Daemon
import HTTPServer

/// The request's credential in the ledger of last uses, and in the audit log.
extension ProxyRequest {
    /// The maker to store with a new key or role.
    package var recordedMaker: CredentialChain? { requester.credential }

    func noteCredentialUse() {
        guard let chain = requester.credential else { return }
        let (ledger, now) = (gateway.users.ledger, gateway.now())
        guard ledger.isDue(chain, now: now) else { return }
        let identity = requester.pass == nil ? requester.identity : nil
        let project = requester.pass.map { StorageAccount.project(of: $0.account) } ?? identity?.projectID
        ledger.noteUse(of: chain, user: identity?.displayName, project: project, service: call.serviceName, now: now)
    }

    /// A refused key or token is named only if it has existed, since anything else may be a secret.
    func nameCredential(in record: inout AuditRecord, status: UInt16) {
        if endpoint == .auth {
            record.credential = record.user.map { CredentialChain([$0]) }
            return
        }
        record.credential = requester.credential
        guard record.credential == nil, record.result == .refused else { return }
        if let known = refusedCredential(status: status) { record.attribute(to: known) }
    }

    private func refusedCredential(status: UInt16) -> CredentialRecord? {
        let (ledger, failure) = (gateway.users.ledger, call.failedSignIn(of: self, status: status))
        if let identity = failure?.signer?.identity {
            return identity.credential.map { CredentialRecord($0, project: identity.projectID) }
        }
        if let key = failure?.accessKey { return ledger.record(ofAccessKey: key) }
        return (head.value(of: "x-auth-token") ?? head.value(of: "x-storage-token")).flatMap {
            ledger.record(ofToken: $0)
        }
    }
}
