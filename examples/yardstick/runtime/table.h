// Rows in the order of their keys. A row is a struct that begins with its key, and its address never changes.
#pragma once
#include <stddef.h>

struct key {
    char name[48];
};

struct table {
    size_t row_size, count;
    void **rows;
};

// The position of the first row with a greater key.
size_t table_after(const struct table *table, const struct key *key);
// Adds a zeroed row if the key has none.
void *table_row(struct table *table, const struct key *key);
