using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Text.RegularExpressions;
using Hexad.Engine;
using Hexad.Serving;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>The walls between the modules of a node that the compiler does not keep by itself.</summary>
public sealed partial class ModuleTests
{
    private const int MaxParameters = 8;

    private static IEnumerable<Type> Modules =>
        typeof(Node).GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Select(static property => property.PropertyType).Where(static type => type.IsClass && type != typeof(NodeState));

    private static IEnumerable<string> Sources => Repository.Files("*.cs", "src");

    [Fact]
    public void No_project_of_the_node_refers_to_the_one_on_top() =>
        Assert.DoesNotContain(
            Repository.Files("*.csproj", "src/protocols", "src/node"),
            static project => Repository.Read(project).Contains("Engine.csproj", StringComparison.Ordinal));

    [Fact]
    public void The_internals_of_a_module_are_visible_to_tests_only() =>
        Assert.Empty(
            from project in Repository.Files("*.csproj", "src/protocols", "src/node")
            from friend in Friend().Matches(Repository.Read(project)).Select(static match => match.Groups[1].Value)
            where !Directory.Exists(Path.Combine(Repository.Root, "tests", friend))
                && !Directory.Exists(Path.Combine(Repository.Root, "tests", "tools", friend))
            select $"{project}: {friend}");

    [Fact]
    public void A_module_uses_few_things() =>
        Assert.DoesNotContain(Modules, static module => module
            .GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Any(static constructor => constructor.GetParameters().Length > MaxParameters));

    [Fact]
    public void The_state_that_all_modules_share_leads_to_none_of_them()
    {
        Type[] allowed = [typeof(Statistics), typeof(CommandSet), typeof(CommandNames), typeof(Serving.Seam.IHost)];
        HashSet<Assembly> projects = [.. Modules.Select(static module => module.Assembly)];
        Assert.Empty(typeof(NodeState).GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(field => !field.FieldType.IsValueType && projects.Contains(field.FieldType.Assembly))
            .Select(static field => field.FieldType).Except(allowed));
    }

    [Fact]
    public void Properties_of_commands_are_flags_and_traits_and_not_their_names() =>
        Assert.DoesNotContain(Sources, static file => NameComparison().IsMatch(Repository.Read(file)));

    [Fact]
    public void No_assertion_has_an_effect() =>
        Assert.Empty(
            from file in Sources
            from assertion in Assertion().Matches(SourceText.Code(Repository.Read(file)))
            where Effect().IsMatch(assertion.Groups[1].Value)
            select $"{file}: {assertion.Value}");

    /// <summary>scripts/run-tests runs this after all other tests.</summary>
    [Fact(Explicit = true)]
    public void Every_command_is_executed_by_a_test()
    {
        string folder = Environment.GetEnvironmentVariable("HEXAD_EXECUTED_COMMANDS")!;
        string[] executed = [.. Directory.GetFiles(folder).SelectMany(File.ReadAllLines)];
        string[] missing =
            [.. CommandTable.Set.All.Where(static row => row.Subcommands is null).Select(static row => row.FullName).Except(executed)];
        Assert.True(missing.Length == 0, "No test executes " + string.Join(", ", missing));
    }

    [GeneratedRegex(@"InternalsVisibleTo Include=""Hexad\.([\w.]+)")]
    private static partial Regex Friend();

    [GeneratedRegex("""(?:[rR]ow|Command|Find\(\w+\))[?!]?\.(?:Full)?Name(?: (?:==|!=|is|is not) \(?"|\.\w+With\("| switch)""")]
    private static partial Regex NameComparison();

    [GeneratedRegex(@"Invariant\.That\(([^;]*);")]
    private static partial Regex Assertion();

    // An assignment, a result in an argument, a call into a native library, or a method whose name says that it changes something.
    [GeneratedRegex(@"[^=!<>]=[^=>]|\+\+|--|\bout (?!_)|\b(?:LibC|OpenSsl)\.\w+\(|\.(?:Try\w+|Add|Remove|Take|Dequeue|Pop|MoveNext)\(")]
    private static partial Regex Effect();
}
