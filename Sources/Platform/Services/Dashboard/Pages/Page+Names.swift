import JSON
import PlatformKit
import ServiceAPI

/// Shows people and resources by name where the APIs give ids.
extension Page {
    /// Further ids in a message stay as they are.
    private static let maxNamesInMessage = 10

    /// The name of a resource, linked to its page if the user can see it.
    func link(to id: String, in panelID: String) -> View {
        if panelID == "projects", let owner = DatabaseProject.owner(of: id) { return link(to: owner, in: panelID) }
        if let name = name(of: id, in: panelID) { return ["text": name, "href": address(of: id, in: panelID)] }
        let others = ["users": "Someone outside this project", "projects": "Another project"]
        let text = scope["$manager"].isTrue ? nil : others[panelID]
        return ["text": id[...].isIdentifier ? text ?? "Deleted or not visible" : id, "class": "help", "hint": id]
    }

    /// The same for a resource whose kind is named in a type such as `OS::Nova::Server` or `network:router_interface`.
    /// `nil` if there is no such resource.
    func link(to id: String, ofKind kind: String) -> View? {
        let panels = kind.lowercased().split { !$0.isLetter }.compactMap { visit.site.panels.nouns[String($0)] }
        guard let panel = panels.last, name(of: id, in: panel) != nil else { return nil }
        return link(to: id, in: panel)
    }

    func name(of id: String, in panelID: String) -> String? {
        if let known = linkedNames[[panelID, id]] { return known }
        let name = lookUp(id, in: panelID)
        linkedNames[[panelID, id]] = .some(name)
        return name
    }

    /// An API's message, with links in place of the ids whose names the user may know.
    func pieces(of message: String) -> [View] {
        var (pieces, text, nouns, count): ([View], String, [String], Int) = ([], "", [], 0)
        var (rest, previous) = (message[...], "")
        func isInWord(_ character: Character) -> Bool {
            character.isASCII && (character.isLetter || character.isNumber || character == "-")
        }
        while let first = rest.first {
            let word = rest.prefix { isInWord($0) == isInWord(first) }
            rest = rest.dropFirst(word.count)
            if word.isIdentifier, count < Self.maxNamesInMessage {
                count += 1
                if let link = identify(String(word), after: nouns) {
                    pieces += [["text": text], link]
                    text = ""
                    continue
                }
            } else if isInWord(first) {
                // Such as "ports", "security group" and "SecurityGroup".
                let noun = word.lowercased()
                let forms = [previous + noun, noun, String(noun.dropLast())]
                if let panel = forms.compactMap({ visit.site.panels.nouns[$0] }).first {
                    nouns = [panel] + nouns.filter { $0 != panel }
                }
                previous = noun
            }
            text += word
        }
        return pieces + [["text": text]]
    }

    /// Tries the panels that the message has named so far, the last one first, and then what this request has read.
    private func identify(_ id: String, after panels: [String]) -> View? {
        let own = [session.userID: "users", session.project ?? "": "projects"]
        for panel in own[id].map({ [$0] }) ?? panels {
            if let name = name(of: id, in: panel) { return ["text": name, "href": address(of: id, in: panel)] }
        }
        let resources = api.responses.flatMap { $0.elements + $0.at(["*"]).elements }
        let name = resources.first { $0["id"]?.string == id && $0["name"]?.isEmpty == false }?["name"]?.string
        return name.map { ["text": $0] }
    }

    private func address(of id: String, in panelID: String) -> String? {
        (try? panel(panelID))?.hasDetails == true ? Address.of(panelID, [("id", id)]) : nil
    }

    private func lookUp(_ id: String, in panelID: String) -> String? {
        if let panel = visit.site.panels[panelID], has(panel.service),
            let item = try? Resources(page: self, panel: panel, scope: scope).item(id)
        {
            return panel.name.text(in: scope.with(item))
        }
        // Members cannot read users and projects, but know their own projects and who else works in this one.
        switch panelID {
        case "users":
            return session.project.flatMap { try? visit.dashboard.configuration.identity.memberName(id, $0) }
        case "projects":
            let projects = (try? api.json("GET", "/identity/v3/auth/projects"))?["projects"]?.elements
            return projects?.first { $0["id"]?.string == id }?["name"]?.string
        default: return nil
        }
    }
}
