import Access
import HTTPServer
import S3Protocol
import StorageWire

extension S3Call {
    fileprivate var inventoryID: [UInt8]? { parameters.value(of: "id").map { Array($0) } }
}

/// GetBucketInventoryConfiguration, and without an id ListBucketInventoryConfigurations.
final class S3InventoryGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let id = s3.inventoryID else {
                var xml = XMLWriter("ListInventoryConfigurationsResult")
                for inventory in bucket.inventories { xml.add(inventory.document) }
                xml.add("IsTruncated", false)
                return respond(xml.finish())
            }
            guard let inventory = bucket.inventories.first(where: { $0.id == id }) else {
                return fail(S3Error(.noSuchConfiguration))
            }
            respond(inventory.document.written())
        }
    }
}

/// PutBucketInventoryConfiguration.
final class S3InventoryPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let account, let container else { throw S3Error(.noSuchBucket) }
        guard isOwner else { throw S3Error(.accessDenied) }
        var inventory = try InventoryConfiguration(document)
        guard inventory.id == s3.inventoryID else {
            throw S3Error(.invalidArgument, "The id of the request is not that of the configuration")
        }
        let place = inventory.place(ofBucket: container)
        guard place.count + InventoryConfiguration.longestName <= gateway.constraints.maxObjectNameLength,
            !place.contains(0)
        else {
            throw S3Error(.invalidArgument, "The prefix of the destination is too long")
        }
        findBucket(inventory.bucket) { [self] result in
            guard case .success(let facts?) = result else {
                if case .failure(let error) = result { return fail(error) }
                return fail(S3Error(.invalidArgument, "The destination bucket does not exist"))
            }
            inventory.account = facts.head.account
            guard inventory.namedAccount ?? inventory.account == inventory.account,
                facts.head.takes(inventory, ofBucket: container, account: account)
            else {
                return fail(
                    S3Error(
                        .accessDenied,
                        "The policy of the destination bucket does not let s3.amazonaws.com put objects there"))
            }
            guard inventory.account == account else { return keep(inventory, writingTo: []) }
            // Buckets of one account take each other's lists, but not all of its users may write into all of them.
            reach(ObjectName(account: account, container: inventory.bucket, object: place), .write) { [self] result in
                if case .failure(let error) = result { fail(error) } else { keep(inventory, writingTo: [facts.head]) }
            }
        }
    }

    private func keep(_ inventory: InventoryConfiguration, writingTo destinations: [TableHead]) {
        readBucket { [self] bucket in
            let all = bucket.inventories.filter { $0.id != inventory.id } + [inventory]
            guard all.count <= InventoryConfiguration.most else {
                return fail(S3Error(.invalidArgument, "There are too many inventory configurations"))
            }
            var others = RuleAuthors(.inventory, of: bucket)
            others.byID = others.byID.filter { id, _ in all.contains { $0.id == id } }
            do throws(S3Error) {
                let authors = try s3.authorsItem(
                    .inventory, id: inventory.id, others: others, buckets: [bucket] + destinations, of: self)
                change(S3Item.inventory, InventoryConfiguration.stored(all), beside: [authors]) { [self] in
                    respond(.ok, headers())
                }
            } catch {
                fail(error)
            }
        }
    }
}

/// DeleteBucketInventoryConfiguration.
final class S3InventoryDelete: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            let id = s3.inventoryID
            let rest = bucket.inventories.filter { $0.id != id }
            guard rest.count < bucket.inventories.count else { return fail(S3Error(.noSuchConfiguration)) }
            change(S3Item.inventory, InventoryConfiguration.stored(rest)) { [self] in respond(.noContent, headers()) }
        }
    }
}
