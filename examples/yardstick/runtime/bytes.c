#include "bytes.h"
#include <err.h>
#include <stdlib.h>
#include <string.h>

struct frame {
    uint32_t size, checksum;
};

void *allocate(size_t size) { return memset(resize(NULL, size), 0, size); }

void *resize(void *memory, size_t size) {
    memory = realloc(memory, size);
    if (!memory) err(1, "allocate");
    return memory;
}

struct bytes text(const char *string) { return (struct bytes){string, strlen(string)}; }

struct bytes view(struct buffer buffer) { return (struct bytes){buffer.at, buffer.size}; }

struct buffer copy(struct bytes bytes) {
    struct buffer buffer = {0};
    append(&buffer, bytes);
    return buffer;
}

void append(struct buffer *buffer, struct bytes bytes) {
    if (!bytes.at) return;
    if (buffer->capacity <= buffer->size + bytes.size) {
        buffer->capacity = 2 * buffer->size + bytes.size + 1;
        buffer->at = resize(buffer->at, buffer->capacity);
    }
    memcpy(buffer->at + buffer->size, bytes.at, bytes.size);
    buffer->size += bytes.size;
}

void drop_front(struct buffer *buffer, size_t size) {
    buffer->size -= size;
    if (size) memmove(buffer->at, buffer->at + size, buffer->size);
}

void release(struct buffer *buffer) {
    free(buffer->at);
    *buffer = (struct buffer){0};
}

// FNV-1a.
static const uint32_t EMPTY_CHECKSUM = 2166136261;
static uint32_t checksum(uint32_t sum, struct bytes bytes) {
    for (size_t i = 0; i < bytes.size; i++) sum = (sum ^ (uint8_t)bytes.at[i]) * 16777619;
    return sum;
}

void append_record(struct buffer *buffer, struct bytes head, struct bytes body) {
    struct frame frame = {head.size + body.size, checksum(checksum(EMPTY_CHECKSUM, head), body)};
    append(buffer, BYTES_OF(frame));
    append(buffer, head);
    append(buffer, body);
}

bool take_record(struct bytes *input, void *head, size_t head_size, struct bytes *body) {
    struct frame frame;
    if (input->size < sizeof frame) return false;
    memcpy(&frame, input->at, sizeof frame);
    if (frame.size < head_size || input->size - sizeof frame < frame.size) return false;
    struct bytes content = {input->at + sizeof frame, frame.size};
    if (checksum(EMPTY_CHECKSUM, content) != frame.checksum) return false;
    memcpy(head, content.at, head_size);
    *body = (struct bytes){content.at + head_size, content.size - head_size};
    *input = (struct bytes){content.at + content.size, input->size - sizeof frame - content.size};
    return true;
}
