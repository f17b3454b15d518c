import Testing

@testable import Access

@Suite struct IdentityQuestionTests {
    private let envelope = IdentityEnvelope(clusterKey: ClusterKey(secret: [1, 2, 3]))
    private let identity = Identity(
        user: Array("u1".utf8), ownedAccounts: [Array("AUTH_p".utf8)], groups: [Array("admin".utf8), []],
        memberships: [.init(project: [1], user: [2]), .init(project: [], user: [3])], isResellerAdmin: true,
        isService: false)

    @Test func rolesStayThoseOfTheirProject() throws {
        var confined = identity
        confined.accountOfGroups = Array("AUTH_p".utf8)
        confined.projectDomain = Array("d1".utf8)
        confined.principals = Set(IdentityPrincipal.spellings(.group, id: "g1", name: "A/b:c", domain: ("d1", "Corp")))
        #expect(envelope.answer(try envelope.seal(IdentityAnswer(identity: confined)))?.identity == confined)
    }

    @Test func whatIsSaidComesBack() throws {
        for question: IdentityQuestion in [.token([1, 2]), .accessKey([]), .token([]), .namesInAccount([3])] {
            #expect(envelope.question(try envelope.seal(question)) == question)
        }
        var limited = identity
        limited.allowedRequests = [RequestRule(service: "object-store", method: "GET", path: "/v1/**")]
        var powerless = identity
        powerless.allowedRequests = []
        for answer in [identity, limited, powerless, nil].map({
            IdentityAnswer(identity: $0, secret: $0 == nil ? [] : [9])
        }) {
            #expect(envelope.answer(try envelope.seal(answer)) == answer)
        }
    }

    @Test func nobodyElseIsHeard() throws {
        let question = try envelope.seal(.token([1, 2, 3]))
        let other = IdentityEnvelope(clusterKey: ClusterKey(secret: [1, 2]))
        #expect(other.question(question) == nil)
        // One is not taken for the other.
        #expect(envelope.answer(question) == nil)
        for index in question.indices {
            var changed = question
            changed[index] ^= 1
            #expect(envelope.question(changed) == nil)
        }
        #expect(envelope.question([]) == nil && envelope.answer([1]) == nil)
    }

    @Test func answersCountForAWhile() {
        let answers = DistantAnswers()
        let question = IdentityQuestion.token([1])
        #expect(!answers.isFresh(question, now: 100) && answers.answer(question, now: 100) == nil)
        answers.note(IdentityAnswer(identity: identity), to: question, now: 100)
        let revision = answers.revision
        #expect(answers.isFresh(question, now: 104) && !answers.isFresh(question, now: 105))
        #expect(answers.keep(question, now: 105) && answers.isFresh(question, now: 109))
        #expect(answers.answer(question, now: 119)?.identity == identity && answers.answer(question, now: 120) == nil)
        #expect(answers.keep(question, now: 399) && answers.answer(question, now: 399)?.identity == identity)
        #expect(answers.answer(question, now: 400) == nil && !answers.keep(question, now: 400))
        answers.note(IdentityAnswer(identity: identity), to: question, now: 500)
        #expect(answers.revision == revision)
        answers.note(IdentityAnswer(identity: nil), to: question, now: 505)
        #expect(answers.revision != revision && answers.answer(question, now: 506) == nil)
        #expect(answers.isFresh(question, now: 506) && !answers.isFresh(question, now: 510))
        answers.note(IdentityAnswer(identity: identity, expiry: 520), to: question, now: 511)
        #expect(answers.answer(question, now: 519) != nil && answers.answer(question, now: 520) == nil)
    }
}
