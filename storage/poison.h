// Tells AddressSanitizer which blocks of our own pools are free. Does nothing in other builds.
#pragma once

// With clang the header comes only with the sanitizers' own package.
#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(block, bytes) static_cast<void>(0)
#define ASAN_UNPOISON_MEMORY_REGION(block, bytes) static_cast<void>(0)
#endif
