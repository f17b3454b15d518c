import JSON
import PlatformKit
import Testing

@testable import Orchestration

/// The intrinsic functions of the template language. Expressions and results are in YAML.
struct FunctionTests {
    private static let results: [(String, String)] = [
        ("{get_param: name}", "web"),
        ("{get_param: count}", "2"),
        ("{get_param: ports}", "['80', '443']"),
        ("{get_param: [settings, disks, 0, size]}", "10"),
        ("{get_param: [settings, missing]}", "''"),
        ("{get_param: 'OS::stack_name'}", "stack"),
        ("{get_resource: server}", "null"),
        ("{get_attr: [server, output]}", "null"),
        ("{get_file: boot.sh}", "echo hello"),
        ("{if: [is_web, a, b]}", "a"),
        ("{if: [is_other, {get_param: missing}, b]}", "b"),
        ("[a, {if: [is_other, b]}, {c: {if: [is_other, d]}}]", "[a, {}]"),
        ("{if: [{and: [is_web, is_other]}, a, b]}", "b"),
        ("{if: [{or: [is_web, is_other]}, a, b]}", "a"),
        ("{if: [{equals: [{a: 1, b: 2}, {b: 2, a: 1}]}, a, b]}", "a"),
        ("{list_join: ['-', [a, b], [{get_param: name}, 1]]}", "a-b-web-1"),
        ("{list_join: ['-', []]}", "''"),
        ("{str_replace: {template: $a $ab $a, params: {$a: x, $ab: z}}}", "x z x"),
        ("{str_replace: {template: a b, params: {a: b, b: a}}}", "b a"),
        ("{str_replace: {template: größe, params: {ö: oe, unused: x}}}", "groeße"),
        ("{str_replace_strict: {template: a-b, params: {a: ''}}}", "'-b'"),
        ("{str_replace_vstrict: {template: a, params: {a: 5}}}", "'5'"),
        ("{digest: [md5, abc]}", "'900150983cd24fb0d6963f7d28e17f72'"),
        ("{digest: [SHA1, abc]}", "a9993e364706816aba3e25717850c26c9cd0d89d"),
        ("{repeat: {for_each: {A: [a, b], B: [1, 2]}, template: AB}}", "[a1, a2, b1, b2]"),
        ("{repeat: {for_each: {A: [a, b], B: [1, 2]}, template: AB, permutations: false}}", "[a1, b2]"),
        ("{repeat: {for_each: {A: {k: v}}, template: {name: [A]}}}", "[{name: [k]}]"),
        ("{repeat: {for_each: {A: [a], B: []}, template: AB}}", "[]"),
        ("{str_split: [',', 'a,,b']}", "[a, '', b]"),
        ("{str_split: [',', 'a,b', 1]}", "b"),
        ("{map_merge: [{a: 1, b: {c: 2}}, {b: {d: 3}}]}", "{a: 1, b: {d: 3}}"),
        ("{map_replace: [{a: x, b: [x]}, {keys: {a: c}, values: {x: z}}]}", "{c: z, b: [x]}"),
        ("{filter: [[1, a], [1, 2, a, b]]}", "[2, b]"),
        ("{contains: [a, [b, a]]}", "true"),
        ("{contains: [c, [b, a]]}", "false"),
        ("{list_concat: [[a], [b, a]]}", "[a, b, a]"),
        ("{list_concat_unique: [[b, a], [b, c]]}", "[b, a, c]"),
        (
            "{make_url: {scheme: http, username: a@b, password: c, host: '::1', port: 80, path: d e/f, query: {g: h i}}}",
            "'http://a%40b:c@[::1]:80/d%20e/f?g=h+i'"
        ),
        ("{get_param: name, other: 1}", "{get_param: name, other: 1}"),
    ]

    private static let oldestResults: [(String, String)] = [
        ("{Ref: name}", "web"),
        ("{Ref: server}", "null"),
        ("{'Fn::Base64': a}", "a"),
        ("{'Fn::Join': ['-', [a, b]]}", "a-b"),
        ("{'Fn::Split': ['-', a-b]}", "[a, b]"),
        ("{'Fn::Replace': [{a: b}, a c]}", "b c"),
        ("{'Fn::Select': [b, {a: 1, b: 2}]}", "2"),
        ("{'Fn::MemberListToMap': [K, V, [.member.0.K=a, .member.0.V=b=c]]}", "{a: b=c}"),
        // A later version's function is an ordinary map.
        ("{str_split: [',', 'a,b']}", "{str_split: [',', 'a,b']}"),
    ]

    /// With a part of the message.
    private static let refusals: [(String, String)] = [
        ("{get_param: missing}", "missing"),
        ("{get_resource: missing}", "reference \"missing\" is incorrect"),
        ("{get_file: missing}", "No content was sent"),
        ("{resource_facade: metadata}", "nested stack"),
        ("{if: [missing, a, b]}", "Invalid condition"),
        ("{if: [circle, a, b]}", "depends on itself"),
        ("{if: [{get_param: name}, a, b]}", "true or false"),
        ("{if: [{equals: [{get_resource: server}, a]}, a, b]}", "cannot refer to resources"),
        ("{list_join: [1, [a]]}", "The delimiter"),
        ("{str_replace: {template: a}}", "a map as params"),
        ("{str_replace: {template: a, params: {'': b}}}", "1 to 1024 bytes"),
        ("{str_replace_strict: {template: a, params: {b: c}}}", "b was not found"),
        ("{str_replace_vstrict: {template: a, params: {a: ''}}}", "a is empty"),
        ("{digest: [crc32, a]}", "algorithm"),
        ("{repeat: {for_each: {A: [a], B: []}, template: AB, permutations: false}}", "same length"),
        ("{str_split: [',', a, 1]}", "out of range"),
        ("{map_replace: [{a: 1, b: 2}, {keys: {a: b}}]}", "collides"),
        ("{make_url: {host: a, port: 65536}}", "between 1 and 65535"),
        ("{'Fn::Join': ['-', [a]]}", "template version 2021-04-16"),
        ("{yaql: {expression: $}}", "yaql"),
    ]

    @Test(arguments: results)
    func aFunctionComputes(_ expression: String, _ result: String) throws {
        #expect(try Evaluator().evaluate(expression).sortedByKey == Evaluator.parse(result).sortedByKey)
    }

    @Test(arguments: oldestResults)
    func theOldestVersionHasItsOwnFunctions(_ expression: String, _ result: String) throws {
        #expect(try Evaluator(version: "2013-05-23").evaluate(expression) == Evaluator.parse(result))
    }

    @Test(arguments: refusals)
    func aMistakeIsRefused(_ expression: String, _ message: String) throws {
        let evaluator = try Evaluator()
        let fault = try #require(throws: Fault.self) { try evaluator.evaluate(expression) }
        #expect(fault.status == 400)
        #expect(fault.message.contains(message))
    }

    @Test func whatDependsOnAFutureResourceIsUnknownWhilePlanning() throws {
        let evaluator = try Evaluator()
        evaluator.scope.isPlanning = true
        #expect(try evaluator.evaluate("[a, {list_join: ['-', [{get_resource: server}]]}]") == ["a", .unknown])
        #expect(evaluator.scope.references == ["server"])
    }

    @Test func aValueCannotGrowWithoutLimit() throws {
        let copies = String(repeating: "a", count: 200)
        let expression = (0..<3).reduce("a") { inner, _ in "{str_replace: {template: \(copies), params: {a: \(inner)}}}"
        }
        let evaluator = try Evaluator()
        let fault = try #require(throws: Fault.self) { try evaluator.evaluate(expression) }
        #expect(fault.message.hasSuffix(Fault.tooLarge.message))
    }
}
