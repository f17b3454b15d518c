/// Where the store notes which account has a bucket's name in the S3 API.
enum BucketIndexNames {
    /// In the store's own account. It has an empty object for each name.
    static let container = "buckets"
    /// The item of that object.
    static let owner = Array("Account".utf8)
}
