using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Images.Archives;

/// <summary>Decompresses a stream with an external program (`xz -dc`), for formats that .NET does not support.</summary>
public sealed class FilterProcess : ReadOnlyStream
{
    /// <summary>The header of an xz file can ask for gigabytes. `xz -9` needs 65 MiB, and bzip2 less than 4.</summary>
    private const int MaxMebibytes = 160;

    private const int BufferSize = 64 * 1024;
    private static readonly string[] Folders = ["/usr/bin", "/bin"];

    private readonly string _name;
    private readonly int _pid;
    private readonly FileStream _output;
    private readonly StreamReader _errors;
    private readonly Task _feeding;
    private readonly Stream _input;
    private bool _reaped;

    private FilterProcess(string name, int pid, FileStream output, StreamReader errors, Task feeding, Stream input) =>
        (_name, _pid, _output, _errors, _feeding, _input) = (name, pid, output, errors, feeding, input);

    /// <summary>Starts the program. Disposing the result disposes <paramref name="input"/>.</summary>
    /// <param name="name">Name of a program that decompresses its standard input with -dcq.</param>
    /// <exception cref="EngineException">501: the program is not installed.</exception>
    public static FilterProcess Start(string name, Stream input)
    {
        var path = Folders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists)
            ?? throw EngineException.NotImplemented(
                $"the archive is compressed with {name}, which is not installed on this host: install it, or use gzip or zstd"
            );
        var (childInput, ourOutput) = FileDescriptors.Pipe();
        var (ourInput, childOutput) = FileDescriptors.Pipe();
        var (ourErrors, childErrors) = FileDescriptors.Pipe();
        try
        {
            // Without warnings the program writes only its last error, which fits into the pipe.
            var pid = ChildProcess.Start(
                path,
                [path, "-dcq"],
                ["PATH=/usr/bin:/bin", $"XZ_DEFAULTS=--memlimit-decompress={MaxMebibytes}MiB"],
                [new(childInput, 0), new(childOutput, 1), new(childErrors, 2)],
                newSession: true
            );
            var feeding = Task.Factory.StartNew(
                () => Feed(input, ourOutput),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            return new FilterProcess(
                name,
                pid,
                new FileStream(new SafeFileHandle(ourInput, ownsHandle: true), FileAccess.Read, BufferSize),
                new StreamReader(new FileStream(new SafeFileHandle(ourErrors, ownsHandle: true), FileAccess.Read)),
                feeding,
                input
            );
        }
        catch
        {
            FileDescriptors.Close(ourOutput);
            FileDescriptors.Close(ourInput);
            FileDescriptors.Close(ourErrors);
            throw;
        }
        finally
        {
            FileDescriptors.Close(childInput);
            FileDescriptors.Close(childOutput);
            FileDescriptors.Close(childErrors);
        }
    }

    public override int Read(Span<byte> buffer)
    {
        var read = _output.Read(buffer);
        if (read == 0 && buffer.Length > 0 && !_reaped)
        {
            _reaped = true;
            var status = ChildProcess.Wait(_pid);

            // A read error of the input explains more than the program's exit status.
            _feeding.GetAwaiter().GetResult();
            if (status is not { ExitCode: 0 })
            {
                // The exit status of xz is the same for all errors.
                if (_errors.ReadToEnd().Contains("Memory usage limit reached", StringComparison.Ordinal))
                {
                    throw new InvalidDataException(
                        $"the archive needs more than the limit of {MaxMebibytes} MiB of memory: compress it with a smaller xz dictionary",
                        new InsufficientMemoryException()
                    );
                }

                throw new InvalidDataException($"the archive is corrupt: {_name} could not decompress it");
            }
        }

        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _output.Dispose();
            _errors.Dispose();
            if (!_reaped)
            {
                _reaped = true;
                ChildProcess.Signal(_pid, Signal.Kill);
                ChildProcess.Wait(_pid);
            }

            // The input must not be disposed while the feeder still reads it. The reader has already seen any read
            // error.
            _feeding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
            _input.Dispose();
        }

        base.Dispose(disposing);
    }

    private static void Feed(Stream input, int descriptor)
    {
        using var output = new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Write, bufferSize: 0);
        var buffer = new byte[BufferSize];
        for (int read; (read = input.Read(buffer)) > 0; )
        {
            try
            {
                output.Write(buffer, 0, read);
            }
            catch (IOException)
            {
                // The program has exited. Its exit status tells whether it failed.
                return;
            }
        }
    }
}
