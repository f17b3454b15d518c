package import HTTPServer
internal import S3Protocol

extension HTTPDate {
    /// Seconds since the epoch of a date in any spelling and zone that `InternetDate` reads; nil for anything else.
    package static func parse(_ text: some Collection<UInt8>) -> Int64? { InternetDate.seconds(text) }
}
