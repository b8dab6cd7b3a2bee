using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The members that one step of SSCAN or HSCAN visited: addresses, valid until the collection changes. One object is reused by all calls.
/// </summary>
internal sealed class ScannedMembers
{
    private readonly List<Member> _members = [];

    public Collector Visitor;

    public ScannedMembers() => Visitor = new Collector(_members);

    public int Count => _members.Count;

    public ReadOnlySpan<Member> All => CollectionsMarshal.AsSpan(_members);

    public void Clear() => _members.Clear();

    public void Shrink() => CommandServices.Shrink(_members);

    /// <summary>Collects the members that a scan visits.</summary>
    public readonly struct Collector(List<Member> into) : IMemberVisitor
    {
        /// <inheritdoc/>
        public void Visit(Member member) => into.Add(member);
    }
}
