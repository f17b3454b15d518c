/// Wraps the data keys of disks with keys that are kept elsewhere. Calls block, and their errors reach the caller.
package protocol DiskKeys: Sendable {
    func wrap(_ dataKey: [UInt8], with keyID: String) throws -> [UInt8]
    func unwrap(_ wrapped: [UInt8], with keyID: String) throws -> [UInt8]
}
