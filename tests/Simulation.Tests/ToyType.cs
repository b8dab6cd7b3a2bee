// A data type in the fewest lines: a row of numbers. This file is all that it needs.
using System;
using System.Runtime.CompilerServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Simulation.Tests;

internal sealed class ToyType() : ModuleType((ObjectType)200, "toy-value", version: 1)
{
    public override string Feature => "toys";

    [ModuleInitializer]
    internal static void AddRow() => DataTypes.Add(new ToyType());

    public override ICollection NewStructure(ValueServices services) => new Toys(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new Loader((Toys)services.Databases.Collections.Of(Type));

    private sealed class Loader(Toys toys) : ModuleLoader
    {
        public override nint Create() => toys.Create();

        public override bool Take(nint root, in ModuleItem item) => item.Tag == ModuleTag.Unsigned && toys.TryAppend(root, item.Unsigned);

        public override bool End(nint root) => toys.CountOf(root) > 0;
    }

    // The root is the header, a count, and room for the numbers. Each number is a piece.
    private sealed unsafe class Toys(CollectionMemory memory) : PiecewiseStructure(memory)
    {
        private const int Room = 10_000, RootBytes = CollectionHeader.Bytes + 8 + 8 * Room;

        public nint Create() => Memory.Slabs.AllocateZeroed(RootBytes);

        public bool TryAppend(nint root, ulong number)
        {
            if (CountOf(root) == Room) return false;
            Words(root)[++Words(root)[0]] = number;
            return true;
        }

        public override long CountOf(nint root) => (long)Words(root)[0];

        public override long PieceCountOf(nint root) => CountOf(root);

        public override void CopyPiece(nint root, long piece, ElementBuffer into) =>
            new ModuleWriter(into).Unsigned(Words(root)[1 + piece]);

        public override nint Duplicate(nint root)
        {
            nint copy = Create();
            Buffer.MemoryCopy((void*)root, (void*)copy, RootBytes, RootBytes);
            return copy;
        }

        public override bool FreeSlice(nint root, ref SliceBudget budget)
        {
            Memory.Slabs.Free(root, RootBytes);
            return true;
        }

        public override ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
        {
            Memory.Slabs.TryRelocate(root, RootBytes, out root);
            return 0;
        }

        public override void Validate(nint root) => Invariant.That(CountOf(root) <= Room);

        private static ulong* Words(nint root) => (ulong*)(root + CollectionHeader.Bytes);
    }
}
