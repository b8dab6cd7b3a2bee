using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>
/// Native calls are in a few types, and whoever uses one asks for the host first. The portable host makes only those of POSIX for which
/// .NET has no substitute.
/// </summary>
public sealed partial class NativeCallTests
{
    // Each is the name of a type and of its file.
    private const string NativeType = @"Linux\w+|OpenSsl\w*|LibC|EpollSockets|Daemon|DaemonStarter|ArgumentArea|Terminal";

    private static IEnumerable<(string File, string Text)> OtherSources =>
        from file in Repository.Files("*.cs", "src")
        where !NativeName().IsMatch(Path.GetFileNameWithoutExtension(file))
        select (file, Repository.Read(file));

    [Fact]
    public void Only_the_types_of_the_native_host_and_of_POSIX_declare_native_calls() =>
        Assert.Equal(
            ["PosixCalls.cs", "PosixSync.cs"],
            OtherSources.Where(static source => NativeCall().IsMatch(source.Text)).Select(static source => Path.GetFileName(source.File))
                .Order(StringComparer.Ordinal));

    [Fact]
    public void A_member_that_uses_such_a_type_asks_for_the_host() =>
        Assert.Empty(OtherSources.Where(static source => Mention().IsMatch(source.Text))
            .SelectMany(static source => UnguardedUses(source.Text).Select(use => $"{source.File}: {use}")));

    [Fact]
    public void A_call_without_that_question_is_found() => Assert.Equal(
        ["LibC.Close", "new EpollSockets()"],
        UnguardedUses("""
            class Sample
            {
                void Guarded() { if (Platform.IsNative) LibC.Close(1); }
                void Unguarded() { if (OperatingSystem.IsLinux()) LibC.Close(LibC.LevelTcp); }
                SocketLayer Sockets => new EpollSockets();
            }
            """));

    private static IEnumerable<string> UnguardedUses(string text) =>
        from name in CSharpSyntaxTree.ParseText(text).GetRoot().DescendantNodes().OfType<IdentifierNameSyntax>()
        where NativeName().IsMatch(name.Identifier.Text)
        where name.Parent is ObjectCreationExpressionSyntax
            || (name.Parent is MemberAccessExpressionSyntax access && access.Expression == name && !IsConstant(access))
        let member = name.FirstAncestorOrSelf<MemberDeclarationSyntax>()
        where !member.ToString().Contains("Platform.IsNative", StringComparison.Ordinal)
        select name.Parent!.ToString();

    private static bool IsConstant(MemberAccessExpressionSyntax access) => access.Expression.ToString() == "LibC"
        && LinuxAbiTests.TypeOf("Host.Native.LibC").GetField(access.Name.ToString(), LinuxAbiTests.Any) is { IsLiteral: true };

    [GeneratedRegex($"^({NativeType})$")]
    private static partial Regex NativeName();

    [GeneratedRegex($@"\b({NativeType})\b")]
    private static partial Regex Mention();

    [GeneratedRegex(@"\b(LibraryImport|DllImport|NativeLibrary)\b|delegate\* unmanaged")]
    private static partial Regex NativeCall();
}
