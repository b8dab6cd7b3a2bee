using System;
using System.Linq;
using System.Text;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Persistence.Tests;

/// <summary>The checksums of files of commands, and of small text files.</summary>
public sealed class ChecksumTests
{
    private const string Set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";
    private const string Manifest = "file a.2.base.rdb seq 2 type b\nfile a.1.incr.aof seq 1 type h\nfile a.2.incr.aof seq 2 type i\n";

    private static readonly byte[] Log = Append([], Set, Set + Set, Set);
    private static readonly int LastSum = Log.AsSpan().LastIndexOf(RunningSum.Prefix);

    [Fact]
    public void A_file_is_verified_in_pieces_of_any_size()
    {
        for (int size = 1; size <= Log.Length; size++)
        {
            SumCheck check = Check(Log, size);
            Assert.Equal((LastSum, null, default(RunningSum).After(Log)), (check.VerifiedTo, check.Wrong, check.Sum));
        }
    }

    [Theory]
    [InlineData(7)]
    [InlineData(41)]
    [InlineData(1000)]
    public void Every_flipped_bit_before_the_last_sum_is_found(int pieceBytes)
    {
        for (int bit = 0; bit < LastSum * 8; bit++)
        {
            WrongSum? wrong = Check(Flipped(Log, bit), pieceBytes).Wrong;
            Assert.NotNull(wrong);
            Assert.InRange(bit / 8, wrong.From, wrong.To + RunningSum.MaxLineBytes);
            if (bit / 8 < wrong.To) Assert.Equal(bit / 8, wrong.FlippedByte);
        }
    }

    [Fact]
    public void A_file_that_is_cut_anywhere_and_continued_by_any_server_has_no_wrong_sum()
    {
        for (int length = 0; length <= Log.Length; length++)
        {
            byte[] continued = [.. Log[..length], .. Encoding.ASCII.GetBytes(Set)];
            Assert.Null(Check(Log[..length]).Wrong);
            Assert.Null(Check(continued).Wrong);
            Assert.Equal(continued.Length + Set.Length, Check(Append(continued, Set)).VerifiedTo);
        }
    }

    [Fact]
    public void Sums_in_a_value_or_behind_a_removed_command_do_not_count()
    {
        Assert.Null(Check([.. Log, .. Log]).Wrong);
        Assert.Null(Check(Log[Set.Length..]).Wrong);
        Assert.Null(Check(Append(Log, $"#SUM:{Log.Length:x}:0123456789abcdef\r\n" + Set), pieceBytes: 1).Wrong);
    }

    [Fact]
    public void Every_flipped_bit_of_a_manifest_is_found_or_changes_nothing()
    {
        byte[] file = TextSum.OfManifest.Seal(Encoding.ASCII.GetBytes(Manifest));
        Assert.Equal((TextState.Intact, Manifest), (TextSum.OfManifest.Check(file), Parsed(file)));
        for (int bit = 0; bit < file.Length * 8; bit++)
        {
            byte[] flipped = Flipped(file, bit);
            if (bit / 8 >= Manifest.Length - 1)
            {
                Assert.True(Parsed(flipped) is null or Manifest);
                continue;
            }

            Assert.Equal(TextState.Flipped, TextSum.OfManifest.Check(flipped));
            Assert.Equal(file, TextSum.OfManifest.Restore(flipped));
        }
    }

    private static string? Parsed(byte[] manifest) => AofManifest.Parse(Encoding.Latin1.GetString(manifest), out _, out _)?.ToString();

    private static byte[] Append(byte[] file, params string[] appends)
    {
        RunningSum sum = default(RunningSum).After(file);
        foreach (string append in appends)
        {
            var commands = new CommandEncoder();
            commands.AddEncoded(Encoding.ASCII.GetBytes(append));
            sum = sum.Seal(commands);
            file = [.. file, .. commands.Bytes];
        }

        return file;
    }

    private static SumCheck Check(byte[] file, int pieceBytes = 1000)
    {
        var check = new SumCheck();
        foreach (byte[] piece in file.Chunk(pieceBytes)) check.Add(piece);
        return check;
    }

    private static byte[] Flipped(byte[] file, int bit)
    {
        byte[] copy = [.. file];
        copy[bit / 8] ^= (byte)(1 << (bit % 8));
        return copy;
    }
}
