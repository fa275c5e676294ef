# Makes what others install, in artifacts/packages: ./swarm package. Sourced by ./swarm after eng/machine.sh.

# The NuGet packages Swarm.Lab and Swarm.Chaos, and those that they depend on.
package_libraries() {
    local folder=$root/artifacts/packages
    require_sdk
    install_missing "${build_needs[@]}"
    rm -rf "$folder"
    dotnet build "$root/chaos/Swarm.Chaos" "${build_flags[@]}" -c Release -v quiet >&2 || die "the build failed (its output is above)"
    dotnet pack "$root/Swarm.sln" --no-build --nologo -c Release -v quiet -o "$folder" >&2 || die "packing failed (its output is above)"
    end_compiler
    printf '%s\n' "$folder"
}
