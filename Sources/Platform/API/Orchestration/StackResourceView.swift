package import JSON
package import PlatformKit

/// A resource of a stack.
package struct StackResourceView: Document {
    package static let envelope: Envelope = "resource"
    @Field package var resourceName: String
    @Field package var logicalResourceID: String
    @Field package var physicalResourceID: String
    @Field package var resourceType: String
    @Field package var resourceStatus: String
    package var resourceStatusReason = ""
    @Field package var creationTime: Moment
    @Field package var updatedTime: Moment
    package var requiredBy: [String] = []
    package var links: [LinkView] = []
    @Field(.omitsNil) package var parentResource: String?
    /// Only in detail.
    @Field(.omitsNil) package var description: String?
    /// Only in detail. A provider template defines its own.
    @Field(.omitsNil) package var attributes: OrderedMap<JSONValue>?

    package init() {}

    /// Signals a resource such as a scaling policy without a token.
    package var alarmURL: String? { attributes?["alarm_url"]?.string }
}
