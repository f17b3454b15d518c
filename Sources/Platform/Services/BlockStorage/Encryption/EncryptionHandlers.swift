import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Makes the volumes of a type encrypted. Its fields only tell Cinder's clients what they have asked for: a host
/// needs no encryptor, and the cipher is always AES-256-GCM.
struct TypeEncryption: StoredValue {
    let id: String
    var provider: String
    var controlLocation: String
    var cipher: String?
    var keySize: Int?
    let createdAt: Int64
    var updatedAt: Int64?
}

/// Cinder's encryption types. A volume type has at most one, so its id in a path can be anything, as in Cinder.
struct EncryptionHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("volume_extension:types_manage")
        return [
            Route(.get, "/types/{id}/encryption", rule, run: show),
            Route(.post, "/types/{id}/encryption", rule, run: create),
            Route(.get, "/types/{id}/encryption/{key}", rule, run: showField),
            Route(.put, "/types/{id}/encryption/{key}", rule, run: update),
            Route(.delete, "/types/{id}/encryption/{key}", rule, 202, run: delete),
        ]
    }

    private func show(_ call: Call) throws -> EitherResponse<EncryptionDetails, EmptyDocument> {
        let type = try context.read { try VolumeType.find(call["id"], for: call, in: $0) }
        guard let encryption = type.encryption else { return .second(EmptyDocument()) }
        var details = EncryptionDetails()
        details.summary = EncryptionView(encryption, of: type.id)
        details.createdAt = Moment(encryption.createdAt)
        details.updatedAt = encryption.updatedAt.map { Moment($0) }
        return .first(details)
    }

    private func showField(_ call: Call) throws -> EncryptionField {
        let encryption = try context.read { try existing(of: VolumeType.find(call["id"], for: call, in: $0)) }
        var field = EncryptionField()
        switch call["key"] {
        case "encryption_id": field.encryptionID = encryption.id
        case "provider": field.provider = encryption.provider
        case "control_location": field.controlLocation = encryption.controlLocation
        case "cipher": field.cipher = encryption.cipher
        case "key_size": field.keySize = encryption.keySize
        default: throw Fault.notFound("Encryption spec", call["key"])
        }
        return field
    }

    private func create(_ call: Call, _ request: EncryptionSpec) throws -> EncryptionView {
        try change(call) { type, change in
            guard type.encryption == nil else {
                throw Fault.invalid("Volume type encryption for type \(type.id) already exists.")
            }
            let encryption = TypeEncryption(
                id: change.newID(), provider: request.provider, controlLocation: request.controlLocation,
                cipher: request.cipher, keySize: request.keySize, createdAt: change.now)
            type.encryption = encryption
            return EncryptionView(encryption, of: type.id)
        }
    }

    private func update(_ call: Call, _ request: Update<EncryptionSpec>) throws -> EncryptionSpec {
        try change(call) { type, change in
            var encryption = try existing(of: type)
            request.fields.$provider.apply(to: &encryption.provider)
            request.fields.$controlLocation.apply(to: &encryption.controlLocation)
            request.fields.$cipher.apply(to: &encryption.cipher)
            request.fields.$keySize.apply(to: &encryption.keySize)
            encryption.updatedAt = change.now
            type.encryption = encryption
            return EncryptionView(encryption, of: type.id).spec
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try change(call) { type, _ in
            _ = try existing(of: type)
            type.encryption = nil
        }
        return .done
    }

    private func existing(of type: VolumeType) throws -> TypeEncryption {
        guard let encryption = type.encryption else { throw Fault.notFound("Encryption of volume type", type.id) }
        return encryption
    }

    private func change<View: Sendable>(_ call: Call, _ body: (inout VolumeType, Change) throws -> View) throws -> View
    {
        try context.writeExclusively { change in
            var type = try VolumeType.find(call["id"], for: call, in: change.rows)
            let view = try body(&type, change)
            guard try !type.isInUse(in: change.rows) else {
                throw Fault.invalid("Cannot change the encryption of a volume type that is in use.")
            }
            try type.update(in: change.rows)
            return view
        }
    }
}

/// What a client says about an encryption type.
private struct EncryptionSpec: Document {
    static let envelope: Envelope = "encryption"
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.length(1...255)) var provider: String
    @Field([.ignoresNull, .oneOf(["front-end", "back-end"])]) var controlLocation = "front-end"
    @Field(.text) var cipher: String?
    @Field(.range(0...Int(Int32.max))) var keySize: Int?
}

/// A new encryption type.
private struct EncryptionView: Document {
    static let envelope: Envelope = "encryption"

    var volumeTypeID = VolumeTypeID.blank
    var encryptionID = ""
    @Field(.inline) var spec = EncryptionSpec()
}

extension EncryptionView {
    init(_ encryption: TypeEncryption, of type: VolumeTypeID) {
        self.init()
        volumeTypeID = type
        encryptionID = encryption.id
        spec.provider = encryption.provider
        spec.controlLocation = encryption.controlLocation
        spec.cipher = encryption.cipher
        spec.keySize = encryption.keySize
    }
}

/// An encryption type as a whole body.
private struct EncryptionDetails: Document {
    @Field(.inline) var summary = EncryptionView()
    var createdAt = Moment.blank
    var updatedAt: Moment?
    var deleted = false
    var deletedAt = Null()
}

/// One field of an encryption type.
private struct EncryptionField: Document {
    @Field(.omitsUnset) var encryptionID: String?
    @Field(.omitsUnset) var provider: String?
    @Field(.omitsUnset) var controlLocation: String?
    @Field(.omitsUnset) var cipher: String?
    @Field(.omitsUnset) var keySize: Int?
}
