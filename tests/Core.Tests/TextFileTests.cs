using System.IO;
using System.Linq;
using System.Text;
using Xunit;

namespace Hexad.Core.Tests;

public sealed class TextFileTests
{
    private const string Clean = "# grüße\nport 1\n";

    [Fact]
    public void Any_bytes_pass_through_a_string_unchanged()
    {
        byte[] alphabet = [0, 0x41, 0x80, 0x90, 0xB2, 0xBD, 0xBF, 0xC0, 0xC3, 0xE2, 0xED, 0xEF, 0xF0, 0xF4, 0xFF];
        var random = new SeededRandom(1);
        for (int round = 0; round < 20_000; round++)
        {
            var bytes = new byte[random.Below(9)];
            for (int i = 0; i < bytes.Length; i++) bytes[i] = alphabet[random.Below(alphabet.Length)];
            Assert.Equal(bytes, LosslessUtf8.GetBytes(LosslessUtf8.GetString(bytes)));
        }

        Assert.Equal("é💀", LosslessUtf8.GetString("é💀"u8));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void Every_encoding_of_Unicode_with_its_mark_and_every_line_end_gives_the_same_text(string name)
    {
        foreach (string text in (string[])["", "a", Clean, string.Concat(Enumerable.Repeat("é💀\u2028\f\n", 5000))])
        {
            foreach (string end in (string[])["\n", "\r\n", "\r"])
                Assert.Equal(text, TextFile.Read(Encoding.GetEncoding(name).GetBytes("\uFEFF" + text.Replace("\n", end)), "file"));
        }
    }

    [Fact]
    public void Bytes_that_are_not_UTF_8_stay_with_and_without_a_mark()
    {
        byte[][] files = [[0xEF], [0xEF, 0xBB], [0xFF], [0xEF, 0xBB, 0x41], [.. "grüße"u8, 0xFC, 0xDF, 0x85, 0, 0x1A, 0xE2, 0x82]];
        foreach (byte[] file in files)
        {
            Assert.Equal(file, LosslessUtf8.GetBytes(TextFile.Read(file)));
            Assert.Equal(file, LosslessUtf8.GetBytes(TextFile.Read([.. TextFile.ByteOrderMark, .. file])));
        }

        Assert.Equal("grüße\n", TextFile.ReadAsLatin1(Encoding.Latin1.GetBytes("grüße\r")));
    }

    [Theory]
    [InlineData("utf-16", Clean, "file has zero bytes")]
    [InlineData("utf-16BE", Clean, "file has zero bytes")]
    [InlineData("utf-32BE", Clean, "file has zero bytes")]
    [InlineData("utf-8", "\uFEFFa\r\n\uFEFFb\r\n", "file has a byte order mark")]
    [InlineData("utf-16", "\uFEFF\uFEFFa", "file has a byte order mark")]
    [InlineData("utf-8", "requirepass a\u001a", "file ends with Ctrl-Z")]
    public void A_file_that_would_be_misread_is_refused_with_the_cause(string name, string text, string cause) =>
        Assert.StartsWith(
            cause, Assert.Throws<IOException>(() => TextFile.Read(Encoding.GetEncoding(name).GetBytes(text), "file")).Message);
}
