package seaworthy;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.ToNumberPolicy;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/** Converts between objects, trees of JSON and text. */
final class Codec {
    private static final Gson GSON = new GsonBuilder()
            .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
            .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
            .enableComplexMapKeySerialization()
            .serializeNulls()
            .registerTypeAdapterFactory(new UnnamedClasses())
            .registerTypeAdapter(Json.class, adapter((Json json) -> json.tree, json -> json))
            .registerTypeAdapter(
                    Data.class,
                    adapter((Data data) -> toTree(data.toString()), json -> new Data(json.asString()))
                            .nullSafe())
            .registerTypeAdapter(
                    Duration.class,
                    adapter((Duration time) -> toTree(micros(time)), json -> duration(json.asLong()))
                            .nullSafe())
            .create();
    private static final TypeAdapter<JsonElement> TREES = GSON.getAdapter(JsonElement.class);

    private Codec() {}

    static JsonElement toTree(Object value) {
        if (value == null) {
            return JsonNull.INSTANCE;
        } else if (value instanceof String text) {
            return new JsonPrimitive(text);
        } else if (value instanceof Long || value instanceof Integer) {
            return new JsonPrimitive((Number) value);
        } else if (value instanceof Boolean flag) {
            return new JsonPrimitive(flag);
        } else if (value instanceof Json json) {
            return json.tree;
        }
        return GSON.toJsonTree(value);
    }

    static <T> T fromTree(JsonElement tree, Class<T> type) {
        return GSON.fromJson(tree, type);
    }

    /** An object from names and values in turns. */
    static JsonObject object(Object... fields) {
        JsonObject object = new JsonObject();
        for (int i = 0; i < fields.length; i += 2) {
            object.add((String) fields[i], toTree(fields[i + 1]));
        }
        return object;
    }

    static String print(JsonElement tree) {
        return TREES.toJson(tree);
    }

    static long micros(Duration duration) {
        return TimeUnit.MICROSECONDS.convert(duration);
    }

    static Duration duration(long micros) {
        return Duration.ofSeconds(micros / 1_000_000, micros % 1_000_000 * 1000);
    }

    private static <T> TypeAdapter<T> adapter(Function<T, JsonElement> encode, Function<Json, T> decode) {
        return new TypeAdapter<>() {
            @Override
            public void write(JsonWriter writer, T value) throws IOException {
                TREES.write(writer, value == null ? JsonNull.INSTANCE : encode.apply(value));
            }

            @Override
            public T read(JsonReader reader) throws IOException {
                return decode.apply(new Json(TREES.read(reader)));
            }
        };
    }

    /** Refuses the objects that Gson would turn into null. */
    private static final class UnnamedClasses implements TypeAdapterFactory {
        @Override
        public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> token) {
            Class<?> type = token.getRawType();
            if ((type.isAnonymousClass() || type.isLocalClass())
                    && Stream.of(Record.class, Enum.class, Collection.class, Map.class)
                            .noneMatch(known -> known.isAssignableFrom(type))) {
                throw new IllegalArgumentException("an anonymous or local class cannot become JSON: use a record");
            }
            return null;
        }
    }
}
