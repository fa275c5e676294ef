using System.Buffers.Binary;
using System.Text;

namespace Swarm.EndToEnd;

/// <summary>Checks what the project assumes about the native compiler's output.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class NativeCodeTests
{
    private const byte FirstPop = 0x58,
        LastPop = 0x5f,
        Jump = 0xe9;

    [Fact]
    public void No_method_ends_by_jumping_to_its_own_beginning()
    {
        // If a garbage collection happens at such a jump, it corrupts memory (docs/decisions/0076-tail-calls.md).
        var program = new ElfProgram(File.ReadAllBytes(LabFixture.Binary));
        var methods = program.Methods();
        Assert.NotEmpty(methods);
        Assert.DoesNotContain(methods, method => EndsInJumpToStart(program.Code(method)));
    }

    /// <summary>Returns whether the method releases its stack frame (pop, or add to rsp) just before a jump to its first byte.</summary>
    private static bool EndsInJumpToStart(ReadOnlySpan<byte> code)
    {
        for (var offset = 4; offset + 5 <= code.Length; offset++)
        {
            if (
                code[offset] == Jump
                && offset + 5 + BinaryPrimitives.ReadInt32LittleEndian(code[(offset + 1)..]) == 0
                && (code[offset - 1] is >= FirstPop and <= LastPop || code[(offset - 4)..(offset - 1)] is [0x48, 0x83, 0xc4])
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A 64-bit x86 executable: elf(5), and the Linux Standard Base for .eh_frame_hdr.</summary>
    private sealed class ElfProgram(byte[] file)
    {
        /// <summary>Section with the methods compiled by Native AOT. Programs compiled just in time do not have it.</summary>
        private const string ManagedCode = "__managedcode";

        /// <summary>Returns the start and end addresses of managed methods.</summary>
        public IReadOnlyList<(long From, long To)> Methods()
        {
            var code = Find(ManagedCode);
            var table = Find(".eh_frame_hdr");
            var end = code.Address + code.Size;
            var starts = new List<long>();
            var count = Int(table.Offset + 8);
            for (var i = 0; i < count; i++)
            {
                if (table.Address + Int(table.Offset + 12 + (8 * i)) is var start && start >= code.Address && start < end)
                {
                    starts.Add(start);
                }
            }

            return [.. starts.Zip(starts.Skip(1).Append(end))];
        }

        public ReadOnlySpan<byte> Code((long From, long To) method)
        {
            var code = Find(ManagedCode);
            return file.AsSpan((int)(code.Offset + method.From - code.Address), (int)(method.To - method.From));
        }

        private (long Address, long Offset, long Size) Find(string name)
        {
            const int sectionSize = 64;
            var sections = Long(40);
            var names = Long(sections + (sectionSize * BitConverter.ToInt16(file, 62)) + 24);
            for (var i = 0; i < BitConverter.ToInt16(file, 60); i++)
            {
                var section = sections + (sectionSize * i);
                if (file.AsSpan((int)names + Int(section)).StartsWith(Encoding.ASCII.GetBytes(name + '\0')))
                {
                    return (Long(section + 16), Long(section + 24), Long(section + 32));
                }
            }

            throw new InvalidDataException($"the program has no section {name}: SWARM_BINARY must be compiled natively");
        }

        private int Int(long offset) => BitConverter.ToInt32(file, (int)offset);

        private long Long(long offset) => BitConverter.ToInt64(file, (int)offset);
    }
}
