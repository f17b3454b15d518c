package import StorageWire

/// Rows that a base outside the store gives for a query.
///
/// The query is never reversed. Its prefix and both markers apply to stored names, so they also select versions. The
/// base may ignore the delimiter, and give more or fewer entries than the limit.
package struct ForeignRows: Sendable {
    /// In the order of their names. A subdirectory has at least one row that the query selects.
    package var entries: [ListingEntry]
    /// The marker from which to go on, above the query's; `nil` if nothing follows.
    package var next: [UInt8]?

    package init(entries: [ListingEntry], next: [UInt8]?) {
        self.entries = entries
        self.next = next
    }
}
