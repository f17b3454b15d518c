internal import CLDAP

/// The functions of libldap, which can be called if `is_loaded` is true. No `DirectorySettings` exist otherwise.
var libldap: cldap_functions { loadedFunctions.pointee }

// Written once, before anybody can read it.
nonisolated(unsafe) private let loadedFunctions = {
    let functions = UnsafeMutablePointer<cldap_functions>.allocate(capacity: 1)
    functions.initialize(to: cldap_functions())
    cldap_load(functions)
    return functions
}()

/// Returns the elements of a C array that ends with a null pointer.
func elements<Element>(of array: UnsafeMutablePointer<Element?>) -> [Element] {
    var elements: [Element] = []
    while let element = array[elements.count] { elements.append(element) }
    return elements
}

extension berval {
    var bytes: [UInt8] { Array(UnsafeRawBufferPointer(start: bv_val, count: Int(bv_len))) }
}
