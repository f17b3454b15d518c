// `Fuzz TARGET [OPTION...] [FILE...]` runs libFuzzer on one parser. `make fuzz` runs all of them through run.py.
import Glibc

typealias Target = @Sendable ([UInt8]) throws -> Void

/// A target that throws has refused its input, which is no finding. seeds.py has the same names.
let targets: [String: Target] = [
    "http-request": httpRequest, "http-response": httpResponse, "http-fields": httpFields, "signature": signature,
    "signed-chunks": signedChunks, "form": form, "form-policy": formPolicy, "policy": policy, "s3-xml": s3XML,
    "json": json, "tar": tar, "addresses": addresses, "dns": dns, "disk-image": diskImage, "nbd": nbd,
    "virtual-disk": virtualDisk, "wire-message": wireMessage, "wire-frames": wireFrames, "device-log": deviceLog,
    "ring": ring, "cluster-map": clusterMap, "minio-drive": minIODrive, "minio-settings": minIOSettings,
    "site-entry": siteEntry, "site-record": siteRecord, "bucket-history": bucketHistory, "backup-pack": backupPack,
]

guard let name = CommandLine.arguments.dropFirst().first, let chosen = targets[name] else {
    print(targets.keys.sorted().joined(separator: "\n"))
    exit(CommandLine.argc > 1 ? 2 : 0)
}
Driver.run(chosen, arguments: [CommandLine.arguments[0]] + CommandLine.arguments.dropFirst(2))
