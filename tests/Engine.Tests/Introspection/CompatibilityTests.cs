using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>docs/reference/compatibility.md, and that it leaves nothing out.</summary>
public sealed class CompatibilityTests
{
    private const string Variable = "HEXAD_WRITE_COMPATIBILITY";

    [Fact]
    public void The_page_in_the_repository_is_the_generated_one()
    {
        string page = CompatibilityPage.Write(CommandFact.Told(new Conversation()));
        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path)
            File.WriteAllText(path, page);
        else
            Assert.True(page == Conversation.Data("compatibility.md"),
                $"docs/reference/compatibility.md is stale: run this test with {Variable} set to the path of the page");
    }

    [Fact]
    public void Every_option_that_only_other_servers_have_has_a_reason() =>
        Assert.Equal(Options.ForeignOptions.All.Order(), new CompatibilityNotes().Options.SelectMany(note => note[0].Split(' ')).Order());

    [Fact]
    public void Every_command_of_another_server_is_here_and_no_note_is_left_over()
    {
        Dictionary<string, CommandFact> ours = CommandFact.Told(new Conversation());
        Assert.Equal([], ((string[])["7.2.6", "8.8", "valkey-9.1.2"]).SelectMany(s => CommandFact.Recorded(s).Keys).Except(ours.Keys));
        Assert.Equal([], new CompatibilityNotes().Differences.Select(d => d[0]).Except(ours.Keys));
    }
}
