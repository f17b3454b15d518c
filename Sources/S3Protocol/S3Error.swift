/// An answer of the S3 API that is not success. Clients decide by the code; people read the message.
///
/// Source: Amazon S3 API Reference, "Error responses".
package struct S3Error: Error, Equatable, Sendable {
    /// A further element of the body, such as `BucketName`.
    package struct Detail: Equatable, Sendable {
        package var name: String
        package var value: [UInt8]

        package init(_ name: String, _ value: some Sequence<UInt8>) {
            self.name = name
            self.value = Array(value)
        }
    }

    package var code: S3ErrorCode
    package var message: String
    package var details: [Detail]

    package init(_ code: S3ErrorCode, _ message: String? = nil, details: [Detail] = []) {
        self.code = code
        self.message = message ?? code.message
        self.details = details
    }

    /// HTTP status code.
    package var status: Int { code.status }
}

/// What the S3 API calls its errors.
package enum S3ErrorCode: String, CaseIterable, Sendable {
    case accessControlListNotSupported = "AccessControlListNotSupported"
    case accessDenied = "AccessDenied"
    case accessForbidden = "AccessForbidden"
    case authorizationHeaderMalformed = "AuthorizationHeaderMalformed"
    case authorizationQueryParametersError = "AuthorizationQueryParametersError"
    case badDigest = "BadDigest"
    case badRequest = "BadRequest"
    case bucketAlreadyExists = "BucketAlreadyExists"
    case bucketAlreadyOwnedByYou = "BucketAlreadyOwnedByYou"
    case bucketNotEmpty = "BucketNotEmpty"
    case conditionalRequestConflict = "ConditionalRequestConflict"
    case entityTooLarge = "EntityTooLarge"
    case entityTooSmall = "EntityTooSmall"
    case expiredToken = "ExpiredToken"
    case incompleteBody = "IncompleteBody"
    case internalError = "InternalError"
    case invalidAccessKeyId = "InvalidAccessKeyId"
    case invalidArgument = "InvalidArgument"
    case invalidBucketAclWithObjectOwnership = "InvalidBucketAclWithObjectOwnership"
    case invalidBucketName = "InvalidBucketName"
    case invalidBucketState = "InvalidBucketState"
    case invalidChunkSizeError = "InvalidChunkSizeError"
    case invalidDigest = "InvalidDigest"
    case invalidLocationConstraint = "InvalidLocationConstraint"
    case invalidPart = "InvalidPart"
    case invalidPartNumber = "InvalidPartNumber"
    case invalidPartOrder = "InvalidPartOrder"
    case invalidPolicyDocument = "InvalidPolicyDocument"
    case invalidRange = "InvalidRange"
    case invalidRequest = "InvalidRequest"
    case invalidRetentionPeriod = "InvalidRetentionPeriod"
    case invalidStorageClass = "InvalidStorageClass"
    case keyDisabled = "KMS.DisabledException"
    case keyInvalidState = "KMS.KMSInvalidStateException"
    case keyNotFound = "KMS.NotFoundException"
    case invalidObjectName = "XMinioInvalidObjectName"
    case minIOStorageFull = "XMinioStorageFull"
    /// Amazon has no such error. This is the code of Ceph.
    case insufficientCapacity = "InsufficientCapacity"
    case invalidTag = "InvalidTag"
    case invalidTargetBucketForLogging = "InvalidTargetBucketForLogging"
    case invalidToken = "InvalidToken"
    case invalidURI = "InvalidURI"
    case keyTooLongError = "KeyTooLongError"
    case malformedACLError = "MalformedACLError"
    case malformedPolicy = "MalformedPolicy"
    case malformedPOSTRequest = "MalformedPOSTRequest"
    case malformedTrailerError = "MalformedTrailerError"
    case malformedXML = "MalformedXML"
    case maxMessageLengthExceeded = "MaxMessageLengthExceeded"
    case maxPostPreDataLengthExceededError = "MaxPostPreDataLengthExceededError"
    case metadataTooLarge = "MetadataTooLarge"
    case methodNotAllowed = "MethodNotAllowed"
    case missingContentLength = "MissingContentLength"
    case missingRequestBodyError = "MissingRequestBodyError"
    case missingSecurityHeader = "MissingSecurityHeader"
    case noSuchBucket = "NoSuchBucket"
    case noSuchBucketPolicy = "NoSuchBucketPolicy"
    case noSuchCORSConfiguration = "NoSuchCORSConfiguration"
    case noSuchConfiguration = "NoSuchConfiguration"
    case noSuchKey = "NoSuchKey"
    case noSuchLifecycleConfiguration = "NoSuchLifecycleConfiguration"
    case noSuchObjectLockConfiguration = "NoSuchObjectLockConfiguration"
    case noSuchPublicAccessBlockConfiguration = "NoSuchPublicAccessBlockConfiguration"
    case noSuchSnapshot = "NoSuchSnapshot"
    case noSuchTagSet = "NoSuchTagSet"
    case noSuchUpload = "NoSuchUpload"
    case noSuchVersion = "NoSuchVersion"
    case noSuchWebsiteConfiguration = "NoSuchWebsiteConfiguration"
    case notImplemented = "NotImplemented"
    case objectLockConfigurationNotFoundError = "ObjectLockConfigurationNotFoundError"
    case operationAborted = "OperationAborted"
    case ownershipControlsNotFoundError = "OwnershipControlsNotFoundError"
    case preconditionFailed = "PreconditionFailed"
    case replicationConfigurationNotFoundError = "ReplicationConfigurationNotFoundError"
    case requestTimeout = "RequestTimeout"
    case requestTimeTooSkewed = "RequestTimeTooSkewed"
    case serverSideEncryptionConfigurationNotFoundError = "ServerSideEncryptionConfigurationNotFoundError"
    case serviceUnavailable = "ServiceUnavailable"
    case signatureDoesNotMatch = "SignatureDoesNotMatch"
    case slowDown = "SlowDown"
    case tooManyBuckets = "TooManyBuckets"
    case unresolvableGrantByEmailAddress = "UnresolvableGrantByEmailAddress"
    case xAmzContentSHA256Mismatch = "XAmzContentSHA256Mismatch"

    /// HTTP status code.
    package var status: Int {
        switch self {
        case .accessDenied, .accessForbidden, .invalidAccessKeyId, .invalidChunkSizeError, .requestTimeTooSkewed,
            .signatureDoesNotMatch:
            403
        case .noSuchBucket, .noSuchBucketPolicy, .noSuchConfiguration, .noSuchCORSConfiguration, .noSuchKey,
            .noSuchLifecycleConfiguration,
            .noSuchObjectLockConfiguration, .noSuchPublicAccessBlockConfiguration, .noSuchTagSet, .noSuchUpload,
            .noSuchVersion, .noSuchSnapshot,
            .noSuchWebsiteConfiguration, .objectLockConfigurationNotFoundError, .ownershipControlsNotFoundError,
            .replicationConfigurationNotFoundError, .serverSideEncryptionConfigurationNotFoundError:
            404
        case .methodNotAllowed: 405
        case .bucketAlreadyExists, .bucketAlreadyOwnedByYou, .bucketNotEmpty, .conditionalRequestConflict,
            .invalidBucketState, .operationAborted:
            409
        case .missingContentLength: 411
        case .preconditionFailed: 412
        case .invalidPartNumber, .invalidRange: 416
        case .internalError: 500
        case .notImplemented: 501
        case .serviceUnavailable, .slowDown: 503
        case .insufficientCapacity, .minIOStorageFull: 507
        default: 400
        }
    }

    /// The sentence that goes with it when there is nothing more to say.
    var message: String {
        switch self {
        case .accessControlListNotSupported: "The bucket does not allow ACLs"
        case .accessDenied, .accessForbidden: "Access Denied"
        case .authorizationHeaderMalformed: "The authorization header you provided is invalid."
        case .authorizationQueryParametersError: "The query parameters that carry the signature are invalid."
        case .badRequest: "Bad Request"
        case .badDigest: "The Content-MD5 you specified did not match what we received."
        case .bucketAlreadyExists:
            "The requested bucket name is not available. Please select a different name and try again."
        case .bucketAlreadyOwnedByYou: "The bucket that you tried to create already exists, and you own it."
        case .bucketNotEmpty: "The bucket you tried to delete is not empty."
        case .conditionalRequestConflict: "Another request changed the object meanwhile. Please try again."
        case .entityTooLarge: "Your proposed upload exceeds the maximum allowed object size."
        case .entityTooSmall: "Your proposed upload is smaller than the minimum allowed object size."
        case .expiredToken: "The provided token has expired."
        case .incompleteBody:
            "You did not provide the number of bytes specified by the Content-Length HTTP header"
        case .internalError: "We encountered an internal error. Please try again."
        case .invalidAccessKeyId: "The access key Id you provided does not exist in our records."
        case .invalidArgument: "Invalid Argument"
        case .invalidBucketAclWithObjectOwnership:
            "Bucket cannot have ACLs set with ObjectOwnership's BucketOwnerEnforced setting."
        case .invalidBucketState: "The request is not valid for the current state of the bucket."
        case .invalidBucketName: "The specified bucket is not valid."
        case .invalidChunkSizeError: "Only the last chunk is allowed to have a size less than 8192 bytes"
        case .invalidDigest: "The Content-MD5 you specified was invalid."
        case .invalidLocationConstraint: "The specified location constraint is not valid."
        case .invalidPart:
            "One or more of the specified parts could not be found. The part might not have been uploaded, or its ETag might not match."
        case .invalidPartNumber: "The requested partnumber is not satisfiable."
        case .invalidPartOrder: "The list of parts was not in ascending order. Parts must be ordered by part number."
        case .invalidPolicyDocument: "The content of the form does not meet the conditions of the policy document."
        case .invalidRange: "The requested range is not satisfiable."
        case .invalidRequest: "Invalid Request"
        case .invalidRetentionPeriod: "Default retention period must be a positive integer value."
        case .keyDisabled, .keyInvalidState, .keyNotFound: "The encryption key cannot be used."
        case .invalidStorageClass: "The storage class you specified is not valid."
        case .invalidTargetBucketForLogging: "The target bucket for logging does not exist."
        case .invalidToken: "The provided token is malformed or otherwise invalid."
        case .invalidObjectName: "In a bucket with MinIO's dialect, no key begins with a slash."
        case .invalidTag: "The tag provided was not a valid tag."
        case .invalidURI: "Couldn't parse the specified URI."
        case .keyTooLongError: "Your key is too long."
        case .malformedACLError: "The XML you provided was not well-formed or did not validate."
        case .malformedPolicy: "The policy is not valid."
        case .malformedPOSTRequest: "The body of your POST request is not well-formed multipart/form-data."
        case .malformedTrailerError:
            "The request contained trailing data that was not well-formed or did not conform to our published schema."
        case .malformedXML: "The XML you provided was not well-formed or did not validate against our published schema."
        case .maxMessageLengthExceeded: "Your request was too big."
        case .maxPostPreDataLengthExceededError:
            "Your POST request fields preceding the upload file were too large."
        case .metadataTooLarge: "Your metadata headers exceed the maximum allowed metadata size."
        case .methodNotAllowed: "The specified method is not allowed against this resource."
        case .missingContentLength: "You must provide the Content-Length HTTP header."
        case .missingRequestBodyError: "Request body is empty."
        case .noSuchBucket: "The specified bucket does not exist."
        case .noSuchConfiguration: "The specified configuration does not exist."
        case .noSuchKey: "The specified key does not exist."
        case .noSuchUpload:
            "The specified upload does not exist. The upload ID may be invalid, or the upload may have been aborted or completed."
        case .noSuchVersion: "The specified version does not exist."
        case .missingSecurityHeader: "Your request is missing a required header."
        case .noSuchSnapshot: "The bucket has no such snapshot."
        case .noSuchBucketPolicy: "The bucket policy does not exist."
        case .noSuchCORSConfiguration: "The CORS configuration does not exist."
        case .noSuchLifecycleConfiguration: "The lifecycle configuration does not exist."
        case .noSuchObjectLockConfiguration: "The specified object does not have a ObjectLock configuration"
        case .noSuchPublicAccessBlockConfiguration: "The public access block configuration was not found."
        case .noSuchTagSet: "The TagSet does not exist."
        case .noSuchWebsiteConfiguration: "The specified bucket does not have a website configuration."
        case .objectLockConfigurationNotFoundError: "Object Lock configuration does not exist for this bucket."
        case .ownershipControlsNotFoundError: "The bucket ownership controls were not found."
        case .replicationConfigurationNotFoundError: "The replication configuration was not found."
        case .serverSideEncryptionConfigurationNotFoundError: "The server side encryption configuration was not found."
        case .unresolvableGrantByEmailAddress: "The email address you provided does not match any account on record."
        case .notImplemented: "A header or query you provided implies functionality that is not implemented."
        case .operationAborted: "A conflicting operation is in progress against this resource. Please try again."
        case .preconditionFailed: "At least one of the preconditions you specified did not hold."
        case .requestTimeout: "No data arrived on the connection within the timeout period."
        case .requestTimeTooSkewed: "The difference between the request time and the server's time is too large."
        case .insufficientCapacity, .minIOStorageFull: "The store is full."
        case .serviceUnavailable: "Service is unable to handle the request. Please try again."
        case .signatureDoesNotMatch:
            "The request signature we calculated does not match the signature you provided. Check your key and signing method."
        case .slowDown: "Please reduce your request rate."
        case .tooManyBuckets: "You have attempted to create more buckets than allowed."
        case .xAmzContentSHA256Mismatch: "The provided 'x-amz-content-sha256' header does not match what was computed."
        }
    }
}
