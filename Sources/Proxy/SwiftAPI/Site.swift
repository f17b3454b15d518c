import Access
import Proxy
import StorageWire

/// A container that is a website, as its owner says in its metadata (OpenStack Swift's static web).
struct Site: Equatable {
    /// Name of the object that stands for a folder.
    var index: [UInt8]?
    /// Whether folders without an index show what is in them.
    var hasListings: Bool
    /// What follows the status in the name of an error page: `404error.html`.
    var error: [UInt8]?
    var stylesheet: [UInt8]?
    /// What listings call the container.
    var label: [UInt8]?
    private var directoryType: [UInt8]?

    /// `nil` when there is nothing but objects.
    init?(_ head: TableHead) {
        index = head.value(of: "X-Container-Meta-Web-Index")
        hasListings = head.value(of: "X-Container-Meta-Web-Listings")?[...].isTrueValue ?? false
        error = head.value(of: "X-Container-Meta-Web-Error")
        stylesheet = head.value(of: "X-Container-Meta-Web-Listings-Css")
        label = head.value(of: "X-Container-Meta-Web-Listings-Label")
        directoryType = head.value(of: "X-Container-Meta-Web-Directory-Type")
        if index == nil, !hasListings, error == nil { return nil }
    }

    var hasFolders: Bool { index != nil || hasListings }

    /// Whether an object only says that there is a folder.
    func isFolder(_ object: ObjectHead) -> Bool {
        guard object.size <= 1, object.isPlain else { return false }
        let type = StoredType(object.contentType).visible.prefix { $0 != UInt8(ascii: ";") }
        return type.elementsEqual(directoryType ?? Array("application/directory".utf8))
    }
}

/// The page that shows what is in a folder.
struct SiteListing {
    /// Behind each link.
    private let query: [UInt8]
    private let prefix: [UInt8]
    private(set) var page: [UInt8] = []

    /// - Parameters:
    ///   - prefix: of the folder, with its slash; empty for the container.
    ///   - hasParent: whether the reader may go there.
    ///   - query: percent-encoded, with its question mark: what makes the links temporary URLs too.
    init(_ site: Site, account: [UInt8], container: [UInt8], prefix: [UInt8], hasParent: Bool, query: [UInt8] = []) {
        self.prefix = prefix
        self.query = Markup.escaped(query)
        let slash = [UInt8(ascii: "/")]
        let label = site.label ?? Array("/v1/".utf8) + account + slash + container
        let title = Markup.escaped(Array("Listing of ".utf8) + label + slash + prefix)
        add("<!DOCTYPE html>\n<html>\n<head>\n<meta charset=\"utf-8\" />\n<title>", title, "</title>\n")
        if let sheet = site.stylesheet {
            let isElsewhere = ["/", "http://", "https://"].contains { sheet.starts(with: Array($0.utf8)) }
            let up = [UInt8](repeating: 0, count: isElsewhere ? 0 : prefix.count { $0 == slash[0] })
                .flatMap { _ in Array("../".utf8) }
            let link = up + (isElsewhere ? Markup.escaped(sheet) : PercentEncoding.encoded(sheet))
            add("<link rel=\"stylesheet\" type=\"text/css\" href=\"", link, "\" />\n")
        } else {
            add("<style>body { font-family: sans-serif } td, th { text-align: left; padding: 0 1em }</style>\n")
        }
        add("</head>\n<body>\n<h1 id=\"title\">", title, "</h1>\n<table id=\"listing\">\n")
        add("<tr id=\"heading\"><th>Name</th><th>Size</th><th>Date</th></tr>\n")
        if hasParent {
            add("<tr id=\"parent\"><td colspan=\"3\"><a href=\"../", self.query, "\">../</a></td></tr>\n")
        }
    }

    mutating func add(folder name: [UInt8]) {
        add("<tr class=\"folder\">", cell(name), "<td></td><td></td></tr>\n")
    }

    mutating func add(object name: [UInt8], bytes: Int64, modified: ObjectDate) {
        // The folder's own mark.
        guard name.count > prefix.count else { return }
        add("<tr class=\"object\">", cell(name), "<td>\(bytes)</td><td>")
        add("", modified.header, "</td></tr>\n")
    }

    mutating func end() { add("</table>\n</body>\n</html>\n") }

    private func cell(_ name: [UInt8]) -> [UInt8] {
        let own = name.dropFirst(prefix.count)
        return Array("<td><a href=\"./".utf8) + PercentEncoding.encoded(own) + query
            + Array("\">".utf8) + Markup.escaped(Array(own)) + Array("</a></td>".utf8)
    }

    private mutating func add(_ before: String, _ text: [UInt8] = [], _ after: String = "") {
        page += before.utf8
        page += text
        page += after.utf8
    }
}
