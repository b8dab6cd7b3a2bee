using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Up;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class VerbParserTests
{
    private const string Secret = "Zq7secret", Token = $"hexad:c1:1900000000:hash:{Secret}:6377:10.0.0.1";

    private static readonly string[] Words =
        ["a", "true", "false", "hexad", "@file", "[::1]", "[suggest]", "a=b", "=", ":", "a b", "\"quoted\"", "/h", "/?", "é", "s3://b/p"];

    internal static MachineCommand[] Verbs => new MachinePrograms(static _ => new VirtualNodeLauncher()).Commands;

    [Theory]
    [InlineData("create --port 1 --cache --port=1 --cache", "", "--port=1 --cache= --port=1 --cache=")]
    [InlineData("create --host-name a --host-name b", "", "--host-name=a --host-name=b")]
    [InlineData("restore --pattern a --database 1 --pattern b --database 2", "", "--pattern=a --database=1 --pattern=b --database=2")]
    [InlineData("conflicts --pattern a --database 1 --pattern b --database 2", "", "--pattern=a --database=1 --pattern=b --database=2")]
    [InlineData("rotate --stolen a --stolen b", "", "--stolen=a --stolen=b")]
    [InlineData("promote --beside a --beside b", "", "--beside=a --beside=b")]
    [InlineData("status --wait", "", "--wait=600")]
    [InlineData("status --wait 600 --wait --all", "", "--wait=600 --wait=600 --all=")]
    [InlineData("status --wait --dir=a", "", "--wait=600 --dir=a")]
    [InlineData("mend --token - secrets", "secrets", "--token=-")]
    [InlineData("restore --until -15m --pattern=a=b:c @old", "@old", "--until=-15m --pattern=a=b:c")]
    [InlineData("restore --pattern hexad:* --pattern=-h", "", "--pattern=hexad:* --pattern=-h")]
    [InlineData("backup --yes false", "false", "--yes=")]
    [InlineData("backup backup", "backup", "")]
    [InlineData("drain [::1]", "[::1]", "")]
    [InlineData("service duties --dir a", "duties", "--dir=a")]
    [InlineData("join a\nb", "a\nb", "")]
    [InlineData($"create --standby-of {Token}", "", $"--standby-of={Token}")]
    public void A_line_is_understood(string line, string arguments, string flags)
    {
        string[] words = line.Split(' ');
        var parsed = new VerbParser(Verbs.Single(verb => verb.Name == words[0])).Parse(words[1..]);
        Assert.Equal(arguments, string.Join(' ', parsed.Arguments));
        Assert.Equal(flags, string.Join(' ', parsed.Flags.Select(static flag => $"{flag.Name}={flag.Value}")));
    }

    [Theory]
    [InlineData("create --cahce", "Unknown option --cahce. Did you mean '--cache'?")]
    [InlineData("create -cache", "Unknown option -cache. Did you mean '--cache'?")]
    [InlineData("create --nonsense=1", "Unknown option --nonsense. See 'hexad create --help'.")]
    [InlineData("drain -x", "Unknown option -x.")]
    [InlineData("drain -- a", "Unknown option --.")]
    [InlineData("drain --yes:no", "Unknown option.")]
    [InlineData("drain --yes=no", "--yes takes no value.")]
    [InlineData("drain --yes=", "--yes takes no value.")]
    [InlineData("drain --dir= a", "--dir needs a value: DIRECTORY.")]
    [InlineData("drain --dir  a", "--dir needs a value")]
    [InlineData("drain --dir a --dir", "--dir needs a value")]
    [InlineData("drain --dir --lost", "--dir needs a value")]
    [InlineData("drain --dir=--lost", "--dir needs a value")]
    [InlineData("create --zone a\nb", "--zone needs a value")]
    [InlineData("status --wait=", "--wait needs a value")]
    [InlineData("status --wait 5 --wait", "--wait is given with different values")]
    [InlineData("status a", "Too many arguments.")]
    [InlineData("drain a --lost b", "Too many arguments.")]
    public void A_wrong_line_is_refused(string line, string error)
    {
        string[] words = line.Split(' ');
        (int code, string output) = Run(Verbs.Single(verb => verb.Name == words[0]), words[1..]);
        Assert.Equal(1, code);
        Assert.StartsWith($"hexad {words[0]}: {error}", output);
    }

    [Fact]
    public void Every_verb_gets_back_what_a_random_line_was_made_of()
    {
        var random = new Random(1);
        foreach (MachineCommand verb in Verbs)
        {
            for (int round = 0; round < 200; round++)
            {
                (List<string> words, List<string> arguments, List<(string Name, string Value)> flags) = Draw(verb, random);
                var line = new CommandLine(verb, [.. words], new ToolConsole(Stream.Null, Stream.Null, Stream.Null));
                Assert.Equal(arguments, line.Arguments);
                foreach (Flag flag in verb.AllFlags)
                {
                    string[] values = [.. flags.Where(given => given.Name == flag.Name).Select(static given => given.Value)];
                    Assert.Equal(values, line.Values(flag.Name));
                    Assert.Equal(values.LastOrDefault(), line.Value(flag.Name));
                }

                if (round % 20 > 0) continue;
                words.Insert(random.Next(words.Count + 1), "--nonsense");
                Assert.Equal(1, Run(verb, [.. words]).Code);
                words.Insert(random.Next(words.Count + 1), random.Next(2) == 0 ? "-h" : "--help");
                Assert.Equal((0, verb.Help.Text()), Run(verb, [.. words]));
            }
        }
    }

    [Fact]
    public void No_verb_takes_different_values_of_an_option_that_has_only_one()
    {
        foreach (MachineCommand verb in Verbs)
        {
            foreach (Flag flag in verb.AllFlags.Where(static flag => flag.Value.Length > 0))
            {
                string refusal = $"hexad {verb.Name}: {flag.Name} is given with different values, and takes only one.\n";
                Assert.Equal(flag.IsRepeatable ? (0, "") : (1, refusal), Run(verb, [flag.Name, Secret, $"{flag.Name}=other"]));
                Assert.True(flag.IsRepeatable || !flag.Help.Contains("can be repeated"), flag.Name);
            }
        }
    }

    [Theory]
    [InlineData("up", "--port")]
    [InlineData("up", "--dir")]
    [InlineData("up", "--server")]
    [InlineData("down", "--dir")]
    public void Nor_do_those_of_a_local_cluster(string verb, string option) =>
        Assert.NotEmpty(UpProgram.ErrorsIn(verb, [option, "7000", option, "8000"]));

    [Fact]
    public void No_verb_repeats_a_misplaced_secret() => Assert.All(Verbs, static verb =>
    {
        List<string[]> lines =
        [
            [$"--pasword={Secret}"], ["--pasword", Secret], [$"--password:{Secret}"], [$"--password {Secret}"], [$"-a{Secret}"],
            [$"--password{Secret}"], [$"--token{Token}"],
            .. verb.AllFlags.Where(static flag => !flag.Value.Contains("TOKEN")).Select(static flag => (string[])[$"{flag.Name}={Token}"]),
        ];
        lines.Add(verb.Argument.Contains("TOKEN") ? [Token, Token] : [Token]);
        foreach ((int code, string output) in lines.Select(words => Run(verb, words)))
        {
            Assert.Equal(1, code);
            Assert.DoesNotContain(Secret, output);
        }
    });

    /// <summary>Parses, and leaves the work of the verb out.</summary>
    internal static (int Code, string Output) Run(MachineCommand verb, string[] words)
    {
        using var output = new MemoryStream();
        int code = (verb with { Body = static _ => 0 }).Run(words, new ToolConsole(Stream.Null, output, output));
        return (code, Encoding.UTF8.GetString(output.ToArray()));
    }

    private static (List<string>, List<string>, List<(string, string)>) Draw(MachineCommand verb, Random random)
    {
        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        (List<string> words, List<string> arguments, List<(string Name, string Value)> flags) = ([], [], []);
        bool awaitsValue = false;
        for (int left = random.Next(8); left > 0; left--)
        {
            if (!awaitsValue && verb.Argument.Length > 0 && arguments.Count < verb.MaxArguments && random.Next(3) == 0)
            {
                arguments.Add(Any([.. Words, verb.Name, ""]));
                words.Add(arguments[^1]);
                continue;
            }

            Flag flag = verb.AllFlags[random.Next(verb.AllFlags.Length)];
            awaitsValue = flag.Implied is not null && random.Next(2) == 0;
            string? value = awaitsValue || flag.Value.Length == 0 ? null : Any([.. Words, verb.Name, "-", "-1", "-abc", "-?"]);
            if (!flag.IsRepeatable && flag.Value.Length > 0 && flags.Find(given => given.Name == flag.Name).Value is { } earlier)
                (value, awaitsValue) = (earlier, false);
            flags.Add((flag.Name, value ?? flag.Implied ?? ""));
            string[] typed = value is null ? [flag.Name] : random.Next(2) == 0 ? [flag.Name, value] : [$"{flag.Name}={value}"];
            words.AddRange(typed);
        }

        return (words, arguments, flags);
    }
}
