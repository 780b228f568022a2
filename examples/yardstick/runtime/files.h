// Durable files in the current folder. An error ends the process, unless the function returns it.
#pragma once
#include "bytes.h"

// Creates the file if it is missing, and makes its name durable.
int file_open(const char *name);
bool file_write(int file, size_t offset, struct bytes bytes);
// Returns the content, after making it durable. A missing file is empty.
struct buffer file_recover(const char *name);
// After a power loss, the file has either its old or its new content.
void file_replace(const char *name, struct bytes content);
