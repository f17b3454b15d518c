import HTTPClient
package import JSON

extension Bucket {
    /// A Ringfort's figures for the bucket's space by term, without their history. `nil` if it will not tell.
    package func usageByTerm() throws -> JSONValue? {
        guard try dialect() != nil,
            let response = try S3Failure.ignoring(400, 403, in: { try client.send(request("GET", "ringfort-usage")) })
        else { return nil }
        guard let members = (try? JSONValue(parsing: response.body))?.members else {
            throw S3Failure.malformed("expected a bucket's usage")
        }
        return .object(members.filter { !["name", "history", "interval"].contains($0.name) })
    }
}
