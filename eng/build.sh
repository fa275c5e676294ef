# shellcheck shell=bash disable=SC2154 # root and the lists of needs are set by the scripts that source this file
# Builds the binary, once for each state of the sources. Sourced by eng/machine.sh.
# The native binary takes minutes, and is the one that is installed and measured. The quick one runs on the SDK's runtime.

# shellcheck source=eng/cache.sh
. "$root/eng/cache.sh"

builds=$root/artifacts/builds

# One compiler for all projects is twice as fast as one for each. What it would keep for the next build ends with end_compiler.
build_flags=(--nologo -p:UseSharedCompilation=true)

# After a build without the analyzers, the next one with them compiles everything again. So all builds of a script agree on this.
run_analyzers=false

# compile ARGUMENT...: runs dotnet for a build. On two cores, the compiler loses much time by profiling and optimizing itself, and by
# collecting garbage. The values are hexadecimal.
compile() {
    DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=800 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=${gen0_size:-4000000} \
        dotnet "$@"
}

end_compiler() { dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1 || true; }

# find_sources ACTION...: runs find's actions for each file that goes into a binary, in the root of the checkout.
find_sources() (
    cd "$root" &&
        find src chaos/Swarm.Chaos eng/{BannedSymbols.txt,PublicAPI.Unshipped.txt,build.sh,packaging/node} Directory.*.{props,targets} global.json \
            -name obj -prune -o -name bin -prune -o -type f ! -name README.md "$@"
)

# A name for the exact sources. A script that asks several times in a row keeps it in $known_stamp.
source_stamp() {
    [ -z "${known_stamp-}" ] || { echo "$known_stamp" && return; }
    find_sources -print0 | LC_ALL=C sort -z | (cd "$root" && xargs -0 sha256sum) | sha256sum | cut -c1-16
}

# MSBuild compiles only what is newer than its output. It would miss a file that was put back with its old time, or saved while it was
# being compiled, or after the clock was set back. The cache would then give old code to all clones.
prepare_compilation() {
    local last=$builds/.compiled
    mkdir -p "$builds"
    if [ -e "$last" ]; then
        [ "$(stat -c %Y "$last")" -le "$(date +%s)" ] || rm -rf "$root"/{src/*,chaos/Swarm.Chaos}/obj/Release
        find_sources -cnewer "$last" -exec touch {} +
    else
        # An IDE may have compiled anything.
        find_sources -exec touch {} +
    fi
    touch "$last"
}

# A name for what else shapes a binary. The shim and the init of containers contain the C library.
tool_stamp() {
    local library
    {
        (cd "$root" && dotnet --version)
        clang --version
        ld --version
        for library in "$(clang -print-file-name=libc.a)" /usr/*-linux-gnu/lib/libc.a; do
            [ ! -e "$library" ] || cat "$library"
        done
    } | sha256sum | cut -c1-16
}

# Prints the kind of binary that a command should run: the native one if it exists, unless SWARM_JIT=1.
best_kind() {
    if [ "${SWARM_JIT-}" != 1 ] && [ -x "$builds/native-$(source_stamp)/swarm" ]; then echo native; else echo quick; fi
}

# The processors that Swarm runs on: Debian's name, and that of the kernel and the compilers.
declare -gA processors=([amd64]=x86_64 [arm64]=aarch64)

# native_kind ARCH: prints the kind of binary for a processor. Another one than this machine's is a kind of its own.
native_kind() { if [ "${processors[$1]}" = "$(uname -m)" ]; then echo native; else echo "$1"; fi; }

# build_binary [quick|native|amd64|arm64]: sets $binary, and $built_now if it had to be built.
# Builds of different sources live side by side, so a running lab keeps the file that it executes.
build_binary() {
    local kind=${1:-native} folder
    [ $# -gt 0 ] || [ "${SWARM_JIT-}" != 1 ] || kind=quick
    folder=$builds/$kind-$(source_stamp)
    binary=$folder/swarm built_now=
    [ -x "$binary" ] || build_exclusively "$kind" "$folder"
    if [ "$kind" = native ] || [ "$kind $(best_kind)" = "quick quick" ]; then link_latest "$folder"; fi
}

# build_as_caller KIND: under sudo, lets the owner of the checkout build. Files of root would break that user's next build.
# Does nothing if the checkout already has files of someone else.
build_as_caller() {
    [[ $(id -u) -eq 0 && ${SUDO_UID:-0} -ne 0 && -d $(caller_home) ]] && is_there setpriv || return 0
    [ -z "$(find "$root" -name .git -prune -o ! -uid "$SUDO_UID" -print -quit)" ] || return 0
    require_sdk
    install_missing "${build_needs[@]}" "${node_needs[@]}"
    # shellcheck disable=SC2016 # the inner shell reads the variables
    HOME=$(caller_home) setpriv --reuid="$SUDO_UID" --regid="$(id -g "$SUDO_UID")" --init-groups \
        bash -euo pipefail -c 'root=$1; . "$root/eng/machine.sh"; build_binary "$2"; end_compiler' build "$root" "$1"
}

# Prints the home directory of the user who called sudo, or else of this one.
caller_home() { getent passwd "${SUDO_UID:-$UID}" | cut -d: -f6; }

build_exclusively() {
    local kind=$1 folder=$2 stage=$builds/.stage tools
    require_sdk
    install_missing "${build_needs[@]}" "${node_needs[@]}"
    mkdir -p "$builds"
    exec 9>"$builds/.lock"
    if ! flock -n 9; then
        say "waiting for another build to end"
        flock 9
    fi
    if [ ! -x "$folder/swarm" ]; then
        rm -rf "$stage"
        tools=$(tool_stamp)
        if fetch_from_cache "${folder##*/}-$tools" "$stage"; then
            say "took the $kind binary from $cache"
        else
            compile_binary "$kind" "$stage" "$tools"
            are_sources_unchanged "${folder##*-}" || die "a source has changed during the build: run this again"
            keep_in_cache "${folder##*/}-$tools" "$stage"
        fi
        [ "$kind" != quick ] || ln -s "$(dotnet_root)" "$stage/runtime"
        stamp_version "$stage/swarm"
        mv "$stage" "$folder"
        drop_old_builds "$kind"
        # shellcheck disable=SC2034 # read by ./swarm
        built_now=yes
    fi
    exec 9>&-
}

# are_sources_unchanged STAMP: since compile_binary began.
are_sources_unchanged() { [ -z "$(find_sources -cnewer "$builds/.tools" -print)" ] && [ "$(known_stamp='' source_stamp)" = "$1" ]; }

# compile_binary KIND FOLDER TOOLS
compile_binary() {
    local started=$SECONDS
    # MSBuild does not know the C tools. Everything that they make depends on the init of containers.
    if [ -s "$builds/.tools" ] && [ "$(<"$builds/.tools")" != "$3" ]; then find_sources -name '*.c' -exec touch {} +; fi
    prepare_compilation
    echo "$3" >"$builds/.tools"
    case $1 in
    quick | native) "publish_$1" "$2" ;;
    *) publish_cross "$2" "$1" ;;
    esac
    # A build that is told to stop says that it succeeded.
    [[ -x $2/swarm && ($1 == quick || -x $2/swarm-shim) ]] || die "the build was broken off"
    say "built in $((SECONDS - started)) s"
}

# Passes on the output of a build, with a short line for each project.
show_progress() { sed -u -E '/^  (Restored |.*up-to-date for restore)/d; / -> .*\/$/d; s/^  (\S+) -> .*/  compiled \1/'; }

# publish PROJECT FOLDER [FLAG...]
publish() {
    {
        compile publish "$root/src/$1" -c Release "${build_flags[@]}" -o "$2" -v minimal -p:CopyOutputSymbolsToPublishDirectory=false \
            "-p:RunAnalyzers=$run_analyzers" "${@:3}" | show_progress
        [ "${PIPESTATUS[0]}" -eq 0 ]
    } >&2 9>&- || die "the build of $1 failed (its output is above)"
}

publish_quick() {
    say "building (about two minutes on two cores, less after a change)"
    publish Swarm "$1" -p:QuickBuild=true
}

# publish_native FOLDER [FLAG...]
publish_native() {
    say "building the native binary (about five minutes on two cores)"
    # The compiler's heap reaches gigabytes, and the threads match its --parallelism in Swarm.csproj.
    gen0_size=10000000 DOTNET_ThreadPool_ForceMinWorkerThreads=20 publish Swarm "$@" -p:StripSymbols=false
    [ ! -e "$1/swarm" ] || split_symbols "$1/swarm"
    # The program that runs beside every container; without it the daemon's own binary does its work, with more memory.
    publish Swarm.Shim "$@"
}

# split_symbols PROGRAM: moves the names of its functions to PROGRAM.dbg, where perf and gdb find them.
split_symbols() {
    "${objcopy:-objcopy}" --only-keep-debug "$1" "$1.dbg"
    "${objcopy:-objcopy}" --strip-unneeded "--add-gnu-debuglink=$1.dbg" "$1"
}

# publish_cross FOLDER ARCH. The engine's assembly contains the init of containers, so no intermediate file is shared with other builds.
publish_cross() {
    local target=${processors[$2]}-linux-gnu
    install_missing "$target-gcc:gcc-${target//_/-}" "/usr/$target/lib/libc.a:libc6-dev-$2-cross"
    objcopy=$target-objcopy publish_native "$1" --runtime "linux-${2/amd/x}" --artifacts-path "$root/artifacts/cross/$2" \
        "-p:InitFlags=--target=$target" "-p:ObjCopyName=$target-objcopy"
}

dotnet_root() { dotnet --list-runtimes | sed -n 's|^Microsoft.NETCore.App 11\..* \[\(.*\)/shared/.*|\1|p' | tail -n 1; }

# artifacts/swarm leads to the binary that ./swarm runs.
link_latest() {
    local link=$root/artifacts/swarm target=builds/${1##*/}
    [ "${SWARM_JIT-}" != 1 ] && [ "$(readlink "$link")" != "$target" ] && [ -w "$root/artifacts" ] || return 0
    ln -sfn "$target" "$link.$BASHPID"
    mv -Tf "$link.$BASHPID" "$link"
}

# Keeps the three newest builds of a kind.
drop_old_builds() {
    local old
    find "$builds" -mindepth 1 -maxdepth 1 -name "$1-*" -printf '%T@ %p\n' | sort -rn | tail -n +4 | while read -r _ old; do
        # A lab may still run it, and start its containers' shims from it.
        [ -n "$(find /proc -maxdepth 2 -name exe -lname "$old/*" -print -quit 2>/dev/null)" ] || rm -rf "$old"
    done
}
