#include <expat.h>

// Expat 2.9 deprecates these for 64-bit forms, which older versions lack. XML_Size has 64 bits on our platforms.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
static inline XML_Size expat_line(XML_Parser parser) { return XML_GetCurrentLineNumber(parser); }
static inline XML_Size expat_column(XML_Parser parser) { return XML_GetCurrentColumnNumber(parser); }
#pragma GCC diagnostic pop
