/// What conditions of policies can look at here.
///
/// Source: Service Authorization Reference, "Condition keys for Amazon S3"; AWS global condition context keys.
package enum ConditionKeys {
    private static let known: Set<String> = [
        "aws:sourceip", "aws:referer", "aws:useragent", "aws:securetransport", "aws:currenttime", "aws:epochtime",
        "aws:principalarn", "aws:principalaccount", "aws:principaltype", "aws:username", "aws:sourcearn",
        "aws:sourceaccount", "s3:prefix", "s3:delimiter", "s3:max-keys", "s3:versionid", "s3:authtype",
        "s3:signatureversion", "s3:requestobjecttagkeys", "s3:object-lock-mode", "s3:object-lock-legal-hold",
        "s3:object-lock-retain-until-date", "sts:externalid", "sts:rolesessionname",
        // No request has these, and rightly so.
        "aws:sourcevpc", "aws:sourcevpce", "aws:multifactorauthpresent", "aws:multifactorauthage",
    ]
    private static let families = ["s3:x-amz-", "s3:existingobjecttag/", "s3:requestobjecttag/"]

    /// Refuses a new policy of any kind that looks at something else: a denial that depends on it would deny nothing. Those that are stored go on counting.
    ///
    /// - Throws: `MalformedPolicy`
    package static func check(_ policy: [UInt8]) throws(S3Error) {
        for statement in try PolicyStatement.members(of: policy) {
            for key in try PolicyCondition.all(statement["Condition"]).map(\.key) {
                guard known.contains(key) || families.contains(where: { key.hasPrefix($0) }) else {
                    throw BucketPolicy.malformed("The condition key \(key.prefix(100)) is not supported")
                }
            }
        }
    }
}
