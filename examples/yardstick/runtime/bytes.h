// Byte strings, and records with a checksum. Numbers have the byte order of the machine.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Borrowed bytes. As the value of a key, `at` is NULL if there is none.
struct bytes {
    const char *at;
    size_t size;
};

// Owned bytes. A zeroed buffer is empty.
struct buffer {
    char *at;
    size_t size, capacity;
};

#define NO_BYTES ((struct bytes){0})
#define BYTES_OF(object) ((struct bytes){(const char *)&(object), sizeof(object)})

// These end the process if there is no memory. `allocate` returns zeros.
void *allocate(size_t size);
void *resize(void *memory, size_t size);

struct bytes text(const char *string);
struct bytes view(struct buffer buffer);
struct buffer copy(struct bytes bytes);
void append(struct buffer *buffer, struct bytes bytes);
void drop_front(struct buffer *buffer, size_t size);
void release(struct buffer *buffer);

// A record has a head of a fixed size, and a body.
void append_record(struct buffer *buffer, struct bytes head, struct bytes body);
// Returns false, and leaves `input` as it is, unless that begins with a whole and intact record.
bool take_record(struct bytes *input, void *head, size_t head_size, struct bytes *body);
