import Cryptography
import Encoding
import PlatformKit
import ServiceAPI

/// An offer to hand a volume to another project. Only a hash of its key is stored.
struct VolumeTransfer: Owned {
    static let table = "transfer"
    static let kind = "Transfer"

    let id: ResourceID<VolumeTransfer>
    let projectID: String
    let name: String?
    let volumeID: VolumeID
    let keyHash: String
    let noSnapshots: Bool
    let createdAt: Int64

    static func hash(_ key: String, of id: ResourceID<VolumeTransfer>) -> String {
        String(
            decoding: ByteText.hex(KeyedDigest.sha256.code(of: Array(key.utf8), key: Array(id.text.utf8))),
            as: UTF8.self)
    }

    func summary(_ call: Call) -> TransferSummary {
        let links = call.links(call.speaks(55) ? "volume-transfers" : "os-volume-transfer", id)
        return TransferSummary(id: id, name: name, volumeID: volumeID, links: links)
    }

    func detail(_ call: Call) -> TransferView {
        TransferView(
            summary: summary(call), createdAt: Moment(createdAt), noSnapshots: noSnapshots, sourceProjectID: projectID)
    }
}

/// A transfer in a list without details.
struct TransferSummary: Document {
    static let envelope: Envelope = "transfer"

    var id = VolumeTransfer.ID.blank
    var name: String?
    var volumeID = VolumeID.blank
    var links: [LinkView] = []
}

/// A transfer that has not been accepted yet.
struct TransferView: Document {
    static let envelope: Envelope = "transfer"

    @Field(.inline) var summary = TransferSummary()
    var createdAt = Moment.blank
    @Field(.since(55)) var noSnapshots = false
    @Field(.since(57)) var sourceProjectID = ""
    @Field(.since(57)) var destinationProjectID = Null()
    @Field(.since(57)) var accepted = false
    /// Only in the response to its creation.
    @Field(.omitsNil) var authKey: String? = nil
}
