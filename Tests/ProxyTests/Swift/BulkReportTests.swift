import NIOCore
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct BulkReportTests {
    private var report: BulkReport {
        var report = BulkReport(.delete, status: 400)
        report.counts = [("Number Deleted", 2), ("Number Not Found", 1)]
        report.errors = [(Array("c/%3C".utf8), "403 Forbidden"), (Array("c/a&b".utf8), "409 Conflict")]
        return report
    }

    @Test func text() {
        #expect(
            String(buffer: report.render(.text))
                == "Number Deleted: 2\nNumber Not Found: 1\nResponse Body: \nResponse Status: 400 Bad Request\n"
                + "Errors:\nc/%3C, 403 Forbidden\nc/a&b, 409 Conflict\n")
    }

    @Test func json() {
        #expect(
            String(buffer: report.render(.json))
                == #"{"Response Status": "400 Bad Request", "Response Body": "", "Number Deleted": 2, "#
                + #""Number Not Found": 1, "Errors": [["c/%3C", "403 Forbidden"], ["c/a&b", "409 Conflict"]]}"#)
    }

    @Test func xml() {
        #expect(
            String(buffer: report.render(.xml))
                == "<delete>\n<number_deleted>2</number_deleted>\n<number_not_found>1</number_not_found>\n"
                + "<response_body></response_body>\n<response_status>400 Bad Request</response_status>\n<errors>\n"
                + "<object><name>c/%3C</name><status>403 Forbidden</status></object>\n"
                + "<object><name>c/a&amp;b</name><status>409 Conflict</status></object>\n</errors>\n</delete>\n")
    }

    @Test func aFailureIsExplained() {
        var report = BulkReport(.upload, status: 422)
        report.fail(SwiftError(422))
        #expect(report.body == "Unprocessable Entity\nUnable to process the contained instructions")
    }
}
