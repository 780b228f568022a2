#include "table.h"
#include "bytes.h"
#include <string.h>

size_t table_after(const struct table *table, const struct key *key) {
    size_t low = 0, high = table->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (memcmp(table->rows[middle], key, sizeof *key) <= 0) low = middle + 1;
        else high = middle;
    }
    return low;
}

void *table_row(struct table *table, const struct key *key) {
    size_t position = table_after(table, key);
    if (position && !memcmp(table->rows[position - 1], key, sizeof *key)) return table->rows[position - 1];
    table->rows = resize(table->rows, (table->count + 1) * sizeof(void *));
    memmove(table->rows + position + 1, table->rows + position, (table->count - position) * sizeof(void *));
    table->count++;
    return table->rows[position] = memcpy(allocate(table->row_size), key, sizeof *key);
}
