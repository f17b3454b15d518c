/// Amazon's storage classes that are read without a restore, and so differ from `STANDARD` in nothing a client relies on.
///
/// Unless a storage policy has the name, such an object is stored like any other in its bucket and only reports the class.
package enum NominalStorageClass: String, Sendable {
    case reducedRedundancy = "REDUCED_REDUNDANCY"
    case standardInfrequentAccess = "STANDARD_IA"
    case oneZoneInfrequentAccess = "ONEZONE_IA"
    case intelligentTiering = "INTELLIGENT_TIERING"
    case glacierInstantRetrieval = "GLACIER_IR"

    package init?(name: some Collection<UInt8>) { self.init(rawValue: String(decoding: name, as: UTF8.self)) }

    var name: [UInt8] { Array(rawValue.utf8) }
}

extension ObjectMetadata {
    /// Records the class with the content type, where listings find it.
    package mutating func label(_ storageClass: NominalStorageClass?) {
        guard let storageClass else { return }
        contentType = storedType.with(storageClass: storageClass).bytes
    }
}

extension Cluster {
    /// The storage class that the S3 API reports for an object or a multipart upload.
    package func storageClass(of type: StoredType?) -> [UInt8] {
        if type?.policy == nil, let nominal = type?.storageClass { return nominal.name }
        return storageClass(type?.policy)
    }
}
