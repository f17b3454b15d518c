import HTTPServer
import S3Protocol
import StorageWire

/// Buckets whose requests others pay for. Nobody is charged here: whoever is not the owner has to say that he would pay, as Amazon wants it, so that tools that are made for such buckets find one.
///
/// Source: Amazon S3 User Guide, "Using Requester Pays buckets".
extension GatewayRequest {
    private static let requester = Array("Requester".utf8)
    static let unpaid = S3Error(.accessDenied, "The bucket is Requester Pays: send x-amz-request-payer")

    /// Whether the sender may use the bucket as far as money goes.
    func paysAsWanted(_ bucket: ContainerFacts) -> Bool {
        guard bucket.isRequesterPays, !owns(bucket.head.account) else { return true }
        return identity != nil && head.value(of: "x-amz-request-payer")?.equals("requester") ?? false
    }

    fileprivate func answerPayer(of bucket: TableHead) {
        var xml = XMLWriter("RequestPaymentConfiguration")
        xml.add("Payer", bucket.item(S3Item.payer) ?? Array("BucketOwner".utf8))
        respond(xml.finish())
    }

    fileprivate func payer(_ document: XMLElement?) throws(S3Error) -> [UInt8] {
        guard let document, document.has("RequestPaymentConfiguration"),
            let payer = document.child("Payer")?.trimmedText
        else { throw S3Error(.malformedXML) }
        if payer.elementsEqual("BucketOwner".utf8) { return [] }
        guard payer.elementsEqual(Self.requester) else { throw S3Error(.malformedXML) }
        return Self.requester
    }
}

/// GetBucketRequestPayment.
final class S3PayerGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in answerPayer(of: bucket) }
    }
}

/// PutBucketRequestPayment.
final class S3PayerPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        let payer = try payer(document)
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        change(S3Item.payer, payer) { [self] in respond(.ok, headers()) }
    }
}
