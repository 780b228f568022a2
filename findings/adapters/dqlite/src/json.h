// Reading and writing of JSON, with indices and terms in the numbers of the simulator.
#pragma once

#include "library.h"

#define RAPIDJSON_ASSERT(condition) ((condition) ? void() : throw std::logic_error("unexpected JSON: " #condition))
#include <rapidjson/document.h>
#include <rapidjson/writer.h>

using Json = rapidjson::Value;

inline bool has(const Json &object, const char *key) { return object.HasMember(key) && !object[key].IsNull(); }
inline std::string_view text(const Json &value) { return {value.GetString(), value.GetStringLength()}; }
inline uint64_t number(const Json &value) { return value.GetUint64(); }
// An index or a term.
inline uint64_t shifted(const Json &value) { return number(value) + BOOTSTRAP; }

class JsonWriter {
  public:
    JsonWriter &key(const char *name) { return then(writer.Key(name)); }
    JsonWriter &begin_object() { return then(writer.StartObject()); }
    JsonWriter &end_object() { return then(writer.EndObject()); }
    JsonWriter &begin_array() { return then(writer.StartArray()); }
    JsonWriter &end_array() { return then(writer.EndArray()); }

    JsonWriter &text(std::string_view value) { return then(writer.String(value.data(), value.size())); }
    JsonWriter &number(uint64_t value) { return then(writer.Uint64(value)); }
    JsonWriter &text(const char *name, std::string_view value) { return key(name).text(value); }
    JsonWriter &number(const char *name, uint64_t value) { return key(name).number(value); }
    JsonWriter &flag(const char *name, bool value) { return then(key(name).writer.Bool(value)); }
    // An index or a term.
    JsonWriter &shifted(const char *name, uint64_t value) { return number(name, value ? value - BOOTSTRAP : 0); }

    // Moves the elements of an open array here, and leaves that array open and empty.
    JsonWriter &drain(const char *name, JsonWriter &array) {
        std::string_view json = array.end_array().result();
        if (json != "[]") key(name).writer.RawValue(json.data(), json.size(), rapidjson::kArrayType);
        array.clear().begin_array();
        return *this;
    }

    JsonWriter &clear() {
        buffer.Clear();
        writer.Reset(buffer);
        return *this;
    }

    std::string_view result() const { return {buffer.GetString(), buffer.GetSize()}; }

  private:
    JsonWriter &then(bool) { return *this; }

    rapidjson::StringBuffer buffer;
    rapidjson::Writer<rapidjson::StringBuffer> writer{buffer};
};
