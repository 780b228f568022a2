# shellcheck shell=bash
# Shared by the scripts of the Java SDK and of the adapters on it, which source it from their own directory.
#
# That directory has src/main/java, src/test/java, and a pom.xml that names its libraries, without the SDK and JUnit.
# Maven only downloads these, because a build with it takes several times as long as javac. An adapter's scripts call:
#
#   install   install_java_and_jars
#   build     build_node MAIN_CLASS        writes target/nodes/DIRECTORY
#   test      check_format; run_tests      with FORMAT=fix, check_format rewrites the files

java_sdk=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
java_target=${java_sdk%/sdk/java}/target
java_output=$java_target/java/${PWD##*/}
java_cache=${XDG_CACHE_HOME:-$HOME/.cache}/seaworthy
short_lived=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1)

require_java() {
    command -v mvn >/dev/null && command -v javac >/dev/null &&
        [[ $(java --full-version 2>/dev/null) =~ \ ([0-9]+) ]] && ((BASH_REMATCH[1] >= 25)) && return
    echo "JDK 25 or Maven is missing; install them" >&2
    exit 77
}

install_java_and_jars() {
    local folder
    require_java
    for folder in "$java_sdk" "$java_sdk/tools" .; do
        jars_of "$folder" >/dev/null
    done
}

# Prints the folder with the libraries of a directory's pom.xml, and downloads them unless they are there.
jars_of() {
    local jars draft
    jars=$java_cache/jars/$(cksum <"$1/pom.xml" | tr ' ' -)
    if [[ ! -d $jars ]]; then
        mkdir -p "$java_cache/jars"
        draft=$(mktemp -d "$jars.XXXXXX")
        MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" mvn --batch-mode --quiet --file "$1/pom.xml" \
            org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
            -DincludeScope=runtime -DoutputDirectory="$draft" >&2 || return
        mv "$draft" "$jars"
    fi
    echo "$jars"
}

# compile OUTPUT CLASS_PATH FOLDER...: does nothing if these sources, the SDK and src/main are unchanged.
compile() {
    local output=$1 path=$2 sources stamp
    shift 2
    mapfile -t sources < <(find "$@" -name '*.java')
    stamp=$path$(find "$@" "$java_sdk/src/main" src/main -name '*.java' -exec cksum {} + | sort | cksum)
    [[ ! -f $output/stamp || $(<"$output/stamp") != "$stamp" ]] || return 0
    rm -rf "$output"
    javac "${short_lived[@]/#/-J}" --release 25 -g -Xlint:all -Werror \
        -d "$output" -cp "$path" "${sources[@]}"
    echo "$stamp" >"$output/stamp"
}

# Compiles the SDK and src/main/java, and sets libraries and class_path.
compile_main() {
    local sdk_jars own_jars
    require_java
    sdk_jars=$(jars_of "$java_sdk")
    own_jars=$(jars_of .)
    (cd "$java_sdk" && compile "$java_target/java/sdk" "$sdk_jars/*" src/main/java)
    libraries="$sdk_jars/*:$own_jars/*"
    class_path=$libraries:$java_target/java/sdk
    if [[ ! . -ef $java_sdk ]]; then
        compile "$java_output/main" "$class_path" src/main/java
        class_path+=:$java_output/main
    fi
}

# build_node MAIN_CLASS [INPUTS]: the classes of libraries that this file of inputs loads go into an archive, from which
# a JVM starts faster.
build_node() {
    local node=$java_target/nodes/${PWD##*/} archive
    compile_main
    java "${short_lived[@]}" -cp "$class_path" seaworthy.Launcher "$node" "$1"
    (($# == 2)) || return 0
    archive=$java_cache/jars/$({ java --full-version && echo "$libraries" && cat "$2"; } | cksum | tr ' ' -).jsa
    if [[ ! -f $archive ]]; then
        (cd "$java_output" && SEAWORTHY_JAVA_OPTIONS=-XX:DumpLoadedClassList=classes.txt "$node") <"$2" >/dev/null
        java "${short_lived[@]}" -cp "$libraries" -Xshare:dump -XX:SharedClassListFile="$java_output/classes.txt" \
            -XX:SharedArchiveFile="$archive.$$" >"$java_output/archive.log"
        mv -f "$archive.$$" "$archive"
    fi
    java "${short_lived[@]}" -cp "$class_path" seaworthy.Launcher "$node" "$1" -XX:SharedArchiveFile="$archive"
}

# Compiles and runs src/test/java, and adds it to class_path. The arguments are for JUnit's console launcher.
run_tests() {
    local tools
    compile_main
    tools=$(jars_of "$java_sdk/tools")
    class_path+=:$(echo "$tools"/junit-platform-console-standalone-*.jar)
    compile "$java_output/test" "$class_path" src/test/java
    class_path+=:$java_output/test
    (cd "$java_output" && java "${short_lived[@]}" -ea -cp "$class_path" org.junit.platform.console.ConsoleLauncher \
        execute --scan-class-path "$java_output/test" --fail-if-no-tests --disable-banner --disable-ansi-colors "$@")
}

check_format() {
    local tools sources mode=(--dry-run --set-exit-if-changed)
    require_java
    tools=$(jars_of "$java_sdk/tools")
    mapfile -t sources < <(find . -name '*.java' -not -path '*/target/*')
    [[ ${FORMAT:-} != fix ]] || mode=(--replace)
    java "${short_lived[@]}" -cp "$tools/*" \
        --add-exports=jdk.compiler/com.sun.tools.javac.{api,code,file,main,parser,tree,util}=ALL-UNNAMED \
        com.palantir.javaformat.java.Main --palantir --skip-reflowing-long-strings "${mode[@]}" "${sources[@]}" &&
        return
    echo "these files are not formatted: run this script again with FORMAT=fix" >&2
    return 1
}
