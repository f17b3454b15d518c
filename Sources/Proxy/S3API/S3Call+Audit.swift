import Access
import HTTPServer
import NIOCore
import S3Protocol

/// What the audit log says of requests to S3, IAM and STS.
extension S3Call {
    /// The fields of IAM and STS that name what a request is about. No other field is recorded.
    private static let namingFields: [StaticString] = [
        "UserName", "NewUserName", "GroupName", "RoleName", "RoleArn", "RoleSessionName", "PolicyName", "PolicyArn",
        "VersionId", "AccessKeyId", "Status", "OpenIDConnectProviderArn", "Name",
    ]

    func isConfigurationChange(_ request: GatewayRequest) -> Bool {
        let method = request.head.method
        guard address.bucket == nil else { return address.key == nil && (method == .put || method == .delete) }
        guard let action = (request as? ServiceRequest)?.action else { return false }
        // GetSessionToken issues credentials.
        return action.hasSuffix("Token") || !action.hasPrefix("Get") && !action.hasPrefix("List")
    }

    func addDetails(to record: inout AuditRecord, of request: GatewayRequest) {
        // A project's reader owns no account.
        let home = identity?.accountOfGroups ?? home
        if record.principal != nil, let arn = caller?.identityARN {
            record.principal = String(decoding: arn, as: UTF8.self)
        }
        if let bucket = address.bucket {
            // Without a bucket that was found, the request stays in the sender's account.
            let resource = bucket + (address.key.map { [UInt8(ascii: "/")] + $0 } ?? [])
            if record.resource == nil { record.name(resource, in: home) }
            let version = request.versionID.map { "version " + String(decoding: $0, as: UTF8.self) }
            record.detail = record.detail ?? errorCode?.rawValue ?? version
        } else if let service = request as? ServiceRequest {
            if !service.action.isEmpty { record.action = service.action }
            let names = Self.namingFields.filter { !service[$0].isEmpty }.map { "\($0)=\(service[$0])" }
            // A sign-in belongs to the account of the role that has admitted it.
            let isAdmitted = record.result == .success && service.action.hasPrefix("AssumeRole")
            let role = isAdmitted ? try? ServiceRequest.role(in: Array(service["RoleArn"].utf8)).account : nil
            record.name(Array(names.joined(separator: " ").utf8), in: role.map { StorageAccount.name(of: $0) } ?? home)
        }
    }
}
