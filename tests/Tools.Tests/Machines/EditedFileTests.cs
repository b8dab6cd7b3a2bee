using System;
using System.IO;
using Hexad.Client;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A machine.conf and a token, as people edit and copy them.</summary>
public sealed class EditedFileTests
{
    private const string Token = "hexad:shop:1800000000:hash:signature:16379:10.0.0.1,::1";

    private static readonly string Settings = new MachineSettings
    {
        Cluster = "shop",
        Address = "10.0.0.1",
        HostNames = ["a.example", "b.example"],
        NodeMemoryBytes = 1 << 30,
    }.Format();

    [Theory]
    [InlineData("\n", "\r\n")]
    [InlineData("\n", "\r")]
    [InlineData("\n", "\n  ")]
    [InlineData("\n", " # a remark\n")]
    [InlineData(" ", "\t")]
    [InlineData(" ", "\u00a0")]
    [InlineData("a.example b.example", "\"a.example\", \"b.example\"")]
    public void An_edit_of_the_form_leaves_the_settings_as_they_are(string written, string edited) =>
        Assert.Equal(Settings, Parse(written, edited).Format());

    [Fact]
    public void A_port_that_leaves_no_room_for_the_bus_ports_is_named() =>
        Assert.Contains("'port'", Assert.Throws<IOException>(() => Parse("6379", "55535")).Message, StringComparison.Ordinal);

    [Fact]
    public void A_token_may_have_quotes_and_line_breaks() => Assert.All(
        [$"\"{Token}\"\r\n", $" '{Token}'", Token.Insert(30, "\r\n  ")], text => Assert.Equal(Token, $"{JoinToken.Parse(text)}"));

    private static MachineSettings Parse(string written, string edited) =>
        MachineSettings.Parse(Settings.Replace(written, edited, StringComparison.Ordinal), "machine.conf");
}
