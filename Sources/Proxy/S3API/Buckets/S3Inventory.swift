import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's inventory configurations.
enum S3Inventory {
    /// GetBucketInventoryConfiguration, and without an id ListBucketInventoryConfigurations.
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let inventories = try await permit.readHead().inventories
        guard let id = id(in: request) else {
            var xml = XMLWriter("ListInventoryConfigurationsResult")
            for inventory in inventories { xml.add(inventory.document) }
            xml.add("IsTruncated", false)
            return request.response(xml: xml.finish())
        }
        guard let inventory = inventories.first(where: { $0.id == id }) else { throw S3Error(.noSuchConfiguration) }
        return request.response(xml: inventory.document.written())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        var inventory = try await InventoryConfiguration(S3Document(of: request).xml())
        guard inventory.id == id(in: request) else {
            throw S3Error(.invalidArgument, "The id of the request is not that of the configuration")
        }
        let destination = try await resolveDestination(of: &inventory, permit)
        try await permit.amend { bucket, _ in
            let all = bucket.inventories.filter { $0.id != inventory.id } + [inventory]
            guard all.count <= InventoryConfiguration.most else {
                throw S3Error(.invalidArgument, "There are too many inventory configurations")
            }
            var others = RuleAuthors(.inventory, of: bucket)
            others.byID = others.byID.filter { id, _ in all.contains { $0.id == id } }
            let buckets = destination.account == permit.account ? [bucket, destination] : [bucket]
            let items = [
                try item(of: all),
                try permit.authorsItem(.inventory, id: inventory.id, others: others, buckets: buckets),
            ]
            try permit.requireRoom(for: items, in: bucket)
            return items
        }
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.amend { bucket, isRetry in
            let all = bucket.inventories
            let rest = all.filter { $0.id != id(in: request) }
            guard rest.count < all.count || isRetry else { throw S3Error(.noSuchConfiguration) }
            return [try item(of: rest)]
        }
        return request.response(.noContent)
    }

    private static func item(of all: [InventoryConfiguration]) throws(S3Error) -> ObjectHead.Header {
        try ObjectHead.Header(name: S3Item.inventory, configuration: InventoryConfiguration.stored(all))
    }

    private static func id(in request: ProxyRequest) -> [UInt8]? {
        request.s3.parameters.value(of: "id").map { Array($0) }
    }

    /// Finds the destination bucket, records its account, and checks that the reports may be written there.
    private static func resolveDestination(of inventory: inout InventoryConfiguration, _ permit: BucketPermit)
        async throws -> TableHead
    {
        let (request, account) = (permit.request, permit.account)
        let prefix = inventory.place(ofBucket: permit.name)
        guard prefix.count + InventoryConfiguration.longestName <= request.constraints.maxObjectNameLength,
            !prefix.contains(0)
        else { throw S3Error(.invalidArgument, "The prefix of the destination is too long") }
        guard let destination = try await request.gate.bucket(named: inventory.bucket)?.head else {
            throw S3Error(.invalidArgument, "The destination bucket does not exist")
        }
        inventory.account = destination.account
        guard inventory.namedAccount ?? destination.account == destination.account,
            destination.takes(inventory, ofBucket: permit.name, account: account)
        else {
            throw S3Error(
                .accessDenied, "The policy of the destination bucket does not let s3.amazonaws.com put objects there")
        }
        // An account's buckets accept each other's reports, but not all of its users may write into all of them.
        if destination.account == account {
            let name = ObjectName(account: account, container: inventory.bucket, object: prefix)
            _ = try await request.gate.permit(.putObject, on: name)
        }
        return destination
    }
}
