using System.Diagnostics;

namespace Swarm.Linux.Tests;

/// <summary>Lets the C compiler compare our numbers with the kernel's headers.</summary>
public sealed class KernelAbiTests
{
    [Theory]
    [InlineData("x86_64")]
    [InlineData("aarch64")]
    public async Task Numbers_are_those_of_the_headers(string processor)
    {
        Requires.Programs("clang");
        Requires.That(
            Directory.Exists($"/usr/{processor}-linux-gnu/include/asm") || Directory.Exists($"/usr/include/{processor}-linux-gnu/asm"),
            $"the kernel's headers for {processor}"
        );
        var abi = processor == "aarch64" ? KernelAbi.Arm64 : KernelAbi.X64;
        (string Name, long Value)[] numbers =
        [
            ("O_DIRECTORY", abi.OpenDirectory),
            ("O_NOFOLLOW", abi.OpenNoFollow),
            ("O_TMPFILE", abi.OpenUnnamed),
            ("sizeof(struct epoll_event)", abi.EpollEventSize),
            ("__builtin_offsetof(struct epoll_event, data)", abi.EpollDataOffset),
            ("O_CREAT", FileDescriptors.Create),
            ("O_TRUNC", FileDescriptors.Truncate),
            ("O_APPEND", FileDescriptors.Append),
            ("O_NONBLOCK", FileDescriptors.NonBlocking),
            ("O_CLOEXEC", FileDescriptors.CloseOnExec),
            ("O_PATH", FileDescriptors.PathOnly),
        ];
        string[] arguments = [$"--target={processor}-linux-gnu", $"-I/usr/{processor}-linux-gnu/include", "-fsyntax-only", "-xc", "-"];
        using var clang = Process.Start(
            new ProcessStartInfo("clang", arguments) { RedirectStandardInput = true, RedirectStandardError = true }
        )!;
        await clang.StandardInput.WriteLineAsync("#include <linux/eventpoll.h>");
        foreach (var (name, value) in numbers)
        {
            await clang.StandardInput.WriteLineAsync($"_Static_assert({name} == {value}, \"{name}\");");
        }

        clang.StandardInput.Close();
        Assert.Equal("", await clang.StandardError.ReadToEndAsync());
        await clang.WaitForExitAsync();
        Assert.Equal(0, clang.ExitCode);
    }
}
