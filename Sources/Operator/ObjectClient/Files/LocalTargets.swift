import Daemon
import Glibc
import LocalNode

/// The files that the names of downloads lead to.
///
/// A file system may ignore letter case, Unicode normalization or trailing dots, and then has several names for one
/// file. Inodes do not show that everywhere: FUSE and SMB can give each spelling its own. What does is a name that
/// leads to a file although its folder does not list it.
struct LocalTargets {
    /// The names that lead to no file yet. Two of them may still lead to one file, once that has been written.
    private(set) var absent: Set<ObjectKey> = []
    /// The names that must not be written, with the reasons.
    private(set) var conflicts: [ObjectKey: String] = [:]
    private var otherSpellings: [ObjectKey: ObjectKey] = [:]
    /// The name that is written to each file.
    private var owners: [Identity: ObjectKey] = [:]
    private var folders: [ObjectKey: Folder?] = [:]
    private let root: ObjectKey

    private enum Identity: Hashable {
        case listedName(ObjectKey)
        /// A bind mount shows one file under two listed names.
        case revision(device: UInt, String)
    }

    private struct Folder {
        /// As its parents list it.
        let name: ObjectKey
        let entries: Set<ObjectKey>
        lazy var byFoldedName = Dictionary(grouping: entries, by: \.folded)
    }

    /// Changes nothing. Of several names for one file, the one that its folder lists may be written, or else the first.
    ///
    /// - Parameter root: with a final slash.
    init(_ names: [ObjectKey], in root: ObjectKey) {
        self.root = root
        var respelled: [(name: ObjectKey, file: LocalFile)] = []
        for name in names where !name.isFolder && (try? LocalPath(name, in: root)) != nil {
            do {
                guard let file = try find(name) else {
                    absent.insert(name)
                    continue
                }
                if file.path.name == name { claim(file, for: name) } else { respelled.append((name, file)) }
            } catch {
                conflicts[name] = "\(error)"
            }
        }
        for (name, file) in respelled {
            otherSpellings[name] = file.path.name
            claim(file, for: name)
        }
    }

    /// The name under which a listing has the file that `name` leads to.
    ///
    /// Write to this one: the kernel can cache each spelling apart, and would go on showing the old contents under it.
    func listedName(for name: ObjectKey) -> ObjectKey { otherSpellings[name] ?? name }

    /// Whether one of the names leads to this listed file.
    func contains(_ file: LocalFile) -> Bool { Self.identities(of: file).contains { owners[$0] != nil } }

    private mutating func claim(_ file: LocalFile, for name: ObjectKey) {
        let identities = Self.identities(of: file)
        if let owner = identities.compactMap({ owners[$0] }).first {
            conflicts[name] = "\(root + name) and \(root + owner) are one file on this file system"
        }
        for identity in identities where owners[identity] == nil { owners[identity] = name }
    }

    /// Hard links count as separate files, because a download replaces only one of them.
    private static func identities(of file: LocalFile) -> [Identity] {
        let status = file.status
        return [.listedName(file.path.name)]
            + (status.linkCount == 1 ? [.revision(device: status.device, status.revision)] : [])
    }

    /// `nil` also for what cannot be examined. Its download then reports the cause.
    private mutating func find(_ name: ObjectKey) throws -> LocalFile? {
        guard let parent = try folder(name.parent), let status = status(of: parent.name + name.lastComponent) else {
            return nil
        }
        var entry = name.lastComponent
        if !parent.entries.contains(entry) {
            var alike = folders[name.parent]??.byFoldedName[entry.folded] ?? []
            if alike.count > 1 { alike.removeAll { self.status(of: parent.name + $0)?.inode != status.inode } }
            guard alike.count == 1 else { throw CommandError("\(root + name) leads to a file with another name") }
            entry = alike[0]
        }
        return LocalFile(path: LocalPath(trusting: parent.name + entry, in: root), status: status)
    }

    private mutating func folder(_ name: ObjectKey) throws -> Folder? {
        if let known = folders[name] { return known }
        var listed: ObjectKey? = name
        if !name.isEmpty {
            let found = try find(ObjectKey(bytes: name.bytes.dropLast()))
            listed = found?.status.isFolder == true ? found?.path.name.asFolder : nil
        }
        let folder = listed.flatMap { listed in
            let names = try? DirectoryListing.names(in: (root + listed).description)
            return names.map { Folder(name: listed, entries: Set($0.map { ObjectKey($0) })) }
        }
        folders[name] = .some(folder)
        return folder
    }

    private func status(of name: ObjectKey) -> FileStatus? {
        var facts = stat()
        return lstat((root + name).description, &facts) == 0 ? FileStatus(facts) : nil
    }
}

extension ObjectKey {
    /// Equal for all paths that some file system takes for one. `String` itself ignores Unicode normalization.
    var folded: String {
        let levels = bytes.split(separator: Self.slash).map { level in
            var scalars = level.text.unicodeScalars.filter { $0.isASCII || !$0.properties.isDefaultIgnorableCodePoint }
            while scalars.last == "." || scalars.last == " " { scalars.removeLast() }
            return String(scalars).uppercased().lowercased()
        }
        return levels.joined(separator: "/")
    }
}
