import JSON
import PlatformKit

/// What runs in a project and what has failed, for the top of the overview. An administrator sees all projects.
struct HealthView {
    let page: Page

    private static let maxChecked = 1000
    private static let maxListed = 10

    var view: View? {
        let panels = page.visit.site.panels.all.filter { $0.health != nil && page.isOffered($0) }
        var (counts, problems): ([View], [View]) = ([], [])
        for panel in panels {
            var resources = Resources(page: page, panel: panel, scope: page.scope)
            resources.listAllProjects()
            do {
                let (items, next) = try resources.list(limit: Self.maxChecked)
                problems += self.problems(among: items, of: resources)
                if next != nil { problems.append(note("Only the first 1,000 were checked.", on: resources)) }
                if let count = count(of: items, in: resources) { counts.append(count) }
            } catch {
                let reason = page.visit.dashboard.fault(of: error).message
                problems.append(note("They could not be checked. \(reason)", on: resources))
            }
        }
        guard !panels.isEmpty else { return nil }
        return ["template": "health", "counts": counts, "problems": problems, "hasProblems": !problems.isEmpty]
    }

    private func count(of items: [JSONValue], in resources: Resources) -> View? {
        let panel = resources.panel
        guard let health = panel.health, let word = health.word, !items.isEmpty else { return nil }
        let working = items.count { health.working.holds(in: page.scope.with($0)) }
        return [
            "title": panel.title, "icon": panel.icon, "href": address(of: resources), "word": word,
            "working": Format.number(Double(working)), "total": Format.number(Double(items.count)),
        ]
    }

    private func problems(among items: [JSONValue], of resources: Resources) -> [View] {
        let panel = resources.panel
        guard let health = panel.health else { return [] }
        let failed = items.map(page.scope.with).filter { scope in
            health.failed?.holds(in: scope) ?? (page.tone(of: panel.status?.text(in: scope) ?? "") == "bad")
        }
        let listed = failed.prefix(Self.maxListed).map { scope -> View in
            let cause = page.parts(of: health.cause, in: scope)
            return [
                "icon": panel.icon, "kind": panel.title, "name": resources.name(of: scope.item),
                "href": resources.address(of: scope.item) ?? address(of: resources),
                "parts": (panel.status.map { page.parts(of: $0, in: scope) } ?? []) + cause,
            ]
        }
        let more = failed.count - listed.count
        return listed + (more > 0 ? [note("\(more) more have failed.", on: resources)] : [])
    }

    private func note(_ text: String, on resources: Resources) -> View {
        let (panel, part): (Panel, View) = (resources.panel, ["text": text])
        return ["icon": panel.icon, "name": panel.title, "href": address(of: resources), "parts": [part]]
    }

    private func address(of resources: Resources) -> String {
        Address.of(resources.panel.id, [("all", resources.allParameter)])
    }
}
