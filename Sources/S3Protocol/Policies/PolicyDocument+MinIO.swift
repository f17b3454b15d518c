/// What a policy means at MinIO beyond its statements.
extension PolicyDocument {
    private static let aclActions: [[UInt8]] = ["s3:putbucketacl", "s3:putobjectacl", "s3:putobjectversionacl"]
        .map { (name: String) in Array(name.utf8) }

    /// An `Allow` of an action for versions counts only beside one of the plain action.
    private static let plainActions = Dictionary(
        uniqueKeysWithValues: MinIOPolicy.implied.map {
            (Array("s3:\($1)".utf8).lowercased, Array("s3:\($0)".utf8).lowercased)
        })

    /// For the policy of a bucket in MinIO's dialect, where "everybody" means those who have not signed.
    func judgeAsMinIOsBucket(_ question: PolicyQuestion) -> PolicyVerdict {
        var question = question
        guard question.caller == nil else {
            question.skipsPublicGrants = true
            return judge(question)
        }
        let isListing = question.action.elementsEqual("s3:listbucketversions")
        return judge(
            question.withEmptyValues,
            needing: isListing ? Array("s3:listbucket".utf8) : Self.plainActions[question.action])
    }

    private func judge(_ question: PolicyQuestion, needing action: [UInt8]?) -> PolicyVerdict {
        let verdict = judge(question)
        guard verdict == .allowed, let action else { return verdict }
        var other = question
        other.action = action
        return judge(other) == .allowed ? .allowed : .silent
    }

    /// For a user's policy that `MinIOPolicy` has marked.
    func judgeAsMinIO(_ question: PolicyQuestion) -> PolicyVerdict {
        let question = question.withEmptyValues
        func verdict(on action: [UInt8], _ resource: [UInt8]) -> PolicyVerdict {
            var other = question
            (other.action, other.resource, other.isAdminAction) = (action, resource, false)
            return judge(other)
        }
        // At MinIO a denial of everything in all buckets covers the admin API too.
        if question.isAdminAction, verdict(on: question.action, PolicyQuestion.arn) == .denied { return .denied }
        // There, only a bucket's policy can make something public.
        if Self.aclActions.contains(question.action) {
            let bucket = Array(question.resource.prefix { $0 != UInt8(ascii: "/") })
            if verdict(on: Array("s3:putbucketpolicy".utf8), bucket) == .denied { return .denied }
        }
        let own = judge(question, needing: Self.plainActions[question.action])
        guard own == .silent, let actions = question.substitute?.actions else { return own }
        return actions.contains { verdict(on: Array($0.utf8), question.resource) == .allowed } ? .allowed : .silent
    }
}

extension PolicyQuestion {
    /// MinIO gives three keys an empty value where the request has none.
    fileprivate var withEmptyValues: PolicyQuestion {
        var question = self
        question.values = { [values] key in
            let given = values(key)
            let isAlwaysSet = key == "s3:versionid" || key == "aws:referer" || key == "aws:useragent"
            return isAlwaysSet && given?.isEmpty != false ? [[]] : given
        }
        return question
    }

    /// The right that MinIO takes for enough, where Ringfort asks for a further one.
    package enum Substitute: Sendable {
        case upload, listening

        fileprivate var actions: [String] {
            switch self {
            case .upload: ["s3:putobject"]
            case .listening: ["s3:listenbucketnotification", "s3:listennotification"]
            }
        }
    }
}
