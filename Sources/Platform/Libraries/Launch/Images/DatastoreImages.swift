import Daemon
import Glibc
import JSON
import PlatformKit
import ServiceAPI
import TextFiles

/// A directory of database images, as their build writes it: `ENGINE.qcow2`, and its declaration in `ENGINE.json`.
package struct DatastoreImages {
    /// A datastore version that uses one of the images.
    package struct Registered {
        package let name: String
        package let version: String
        package let image: String
    }

    private struct Declaration: Decodable {
        let name: String
        let version: String
        let minRam: Int
    }

    private let directory: String
    private let engines: [(name: String, declaration: Declaration, json: JSONValue)]

    private static let maxDeclarationBytes = 64 << 10
    private static let versions = "/mgmt/datastore-versions"

    /// - Parameter engines: none means all that the directory has.
    package init(directory: String, engines: [String]) throws {
        let names = engines.isEmpty ? try Self.engines(in: directory) : engines
        guard !names.isEmpty else { throw LaunchError("\(directory) has no database images") }
        self.directory = directory
        self.engines = try names.map { name in
            let path = "\(directory)/\(name).json"
            guard let text = try TextFile.read(path, limit: Self.maxDeclarationBytes),
                access("\(directory)/\(name).qcow2", F_OK) == 0
            else { throw LaunchError("\(directory) does not have both \(name).qcow2 and \(name).json") }
            do {
                let json = try JSONValue(parsing: Array(text.utf8))
                return (name, try json.read(), json)
            } catch { throw LaunchError("\(path) is not the declaration of a database engine: \(error)") }
        }
    }

    /// Uploads each image unless the project has it, and makes it the default version of its datastore. A version
    /// that exists gets the new image, which its instances use from their next rebuild.
    package func register(_ session: CloudSession, log: ProgressLog) throws -> [Registered] {
        let known = try session.get([RegisteredDatastoreView].self, .database, Self.versions)
        return try engines.map { engine in
            let declaration = engine.declaration
            let file = try ImageFile("\(directory)/\(engine.name).qcow2", log: log)
            let properties = [
                JSONMember("disk_format", "qcow2"), JSONMember("container_format", "bare"),
                JSONMember("min_ram", .integer(declaration.minRam)), JSONMember("hw_guest_channel", "true"),
                JSONMember("ringfort_datastore", .string(engine.json.text)),
            ]
            let image = try ImageImporter(
                session: session, log: log, name: "database-\(declaration.name)-\(declaration.version)",
                source: ImageChoice.digest(of: file.sha512 + engine.json.text), properties: properties
            ).upload(file)
            var fields = DatastoreVersionRequest()
            fields.image = ImageID(image.id)
            fields.active = true
            fields.isDefault = true
            if let same = known.first(where: { $0.datastoreName == declaration.name && $0.name == declaration.version })
            {
                try session.submit(.database, "PATCH", "\(Self.versions)/\(same.id)", Update(fields), in: .bare)
            } else {
                fields.name = declaration.version
                fields.datastoreName = declaration.name
                fields.datastoreManager = declaration.name
                try session.submit(.database, "POST", Self.versions, fields)
            }
            return Registered(name: declaration.name, version: declaration.version, image: image.id)
        }
    }

    private static func engines(in directory: String) throws -> [String] {
        guard let stream = opendir(directory) else { throw FileError(operation: "open", path: directory, code: errno) }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let start = UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
            let name = String(cString: start.assumingMemoryBound(to: CChar.self))
            if name.hasSuffix(".qcow2") { names.append(String(name.dropLast(".qcow2".count))) }
        }
        return names.sorted()
    }
}
