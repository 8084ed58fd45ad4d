using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Protocol.Tests;

/// <summary>
/// The bytes on the wire, fixed for good: nodes of two versions share a cluster during an upgrade. A form that must change gets the next
/// number in its manifest.
/// </summary>
public sealed class GoldenBytesTests(SerializerFixture fixture) : SerializerTest(fixture)
{
    /// <summary>name | manifest | bytes. Counts are LEB128 varints, store ids and hashes 8 bytes little-endian; text and bytes follow their length.</summary>
    private const string Golden = """
        get                   | C1.1 | 018101050063617274b8170000
        get, traced           | C1.1 | 0106184bf92f3577b34da6a3ce929d0e0e473600f067aa0ba902b78101050063617274b8170000
        reads, traced         | R1.2 | 022068199ca63b01540500636172740080184bf92f3577b34da6a3ce929d0e0e473600f067aa0ba902b72068199ca63b0154050063617274026e3281184bf92f3577b34da6a3ce929d0e0e473600f067aa0ba902b7
        write, traced         | R3.3 | 012068199ca63b0154050063617274010807060504030201010100010008070605040302010101056170706c65000082184bf92f3577b34da6a3ce929d0e0e473600f067aa0ba902b7
        get, all said         | C1.1 | 0181ffffffffffffffff7f07046c6f677300ff010101040302010011
        put                   | C1.1 | 018202050063617274b8170000887766554433221100056170706c65
        put of nothing        | C1.1 | 018203050063617274000000010000000000000002010200
        delete                | C1.1 | 0183040500636172740001000100000000000000020102
        no requests           | C1.1 | 00
        two requests          | C1.1 | 02810105006361727401000081020300c3bc010000
        got                   | C2.1 | 1100ffeeddccbbaa01010102010102056170706c6500
        got, more follow      | C2.1 | 1100ffeeddccbbaa01040102010101056170706c65
        put with content | C1.1 | 018402050063617274b817000088776655443322110903612f6202627201020200808080808080808020056170706c65
        put with content, never expires | C1.1 | 018402050063617274b817000088776655443322110503612f62000200818080808080808020056170706c65
        got with metadata | C2.1 | 00000000000000000109070103612f620262720501010200010161
        got nothing           | C2.1 | 0000000000000000010101000000
        stored                | C2.1 | 05000000000000000102020202010202026e310001026e32026e3300
        failed                | C2.1 | 0500000000000000010aac02031a31206f66207468652032206e656564656420616e7377657265640201000000
        failed with a code    | C2.1 | 0500000000000000010a010001610000000001016201630164
        failed before the write | C2.1 | 0500000000000000010a010301610201000100
        not stored            | C2.1 | 0500000000000000010a01050466756c6c0000000000
        put, kept for a minute | C1.1 | 018402050063617274b81700008877665544332211000200e0d403056170706c65
        put that extends the expiry | C1.1 | 018402050063617274b81700008877665544332211000202808080808080808010056170706c65
        delete of a whole data type | C1.1 | 018402050063617274b817000088776655443322110201020300808080808080808008
        put if absent | C1.1 | 018402050063617274b81700008877665544332211000001056170706c65
        delete if unchanged | C1.1 | 018402050063617274b817000088776655443322110201020102
        increment | C1.1 | 018402050063617274b8170000887766554433221100040001d704
        increment, sent again | C1.1 | 018402050063617274b81700008877665544332211000c000102
        change of a set | C1.1 | 018402050063617274b817000088776655443322110004000202016100010162
        assignment | C1.1 | 018402050063617274b817000088776655443322110004000303416461
        switch | C1.1 | 018402050063617274b817000088776655443322110004000401
        change of a map | C1.1 | 018402050063617274b8170000887766554433221100040005010676697369747301020102c3bc04
        get of the context | C1.1 | 018701050063617274b8170000
        get of a queried item | C1.1 | 018c01050063617274b8170000
        read without values | R1.2 | 012068199ca63b01540500636172740002
        list all buckets | C1.1 | 018a070000000000000000000000e80700b817
        keys of all buckets | R10.1 | 0000000000000000000000000000000005006361727400008180808004
        list | C1.1 | 018907000000000000000000046c6f677300e80700b817
        list, the next page | C1.1 | 018907ffffffffffffffff0500636172740003707265010100020000000001
        got data | C2.1 | 050000000000000001050102010101056170706c65000601d704020201610162030103416461030004010501067669736974730102
        counted | C2.1 | 05000000000000000106020202010201026e31000101d70400
        stored on a condition | C2.1 | 0500000000000000010602010001026e3100010001026e310102
        condition failed | C2.1 | 0500000000000000010a010613746865206b65792068617320612076616c756500000201020000
        operation failed | C2.1 | 0500000000000000010a01070a6e6f20636f756e7465720000000000
        listed | C2.1 | 05000000000000000108010205006361727407046c6f677300ff010100000000000000050063617274
        listed, the last page | C2.1 | 05000000000000000108010000
        keys request | R10.1 | 0100000000000000ffffffffffffffff00046c6f677303707265e807
        keys request, the next page | R10.1 | 00000000000000000000000000000000050063617274000001
        keys page | R11.1 | 0205006361727407000000000000000107046c6f677300ffffffffffffffffff0005006361727400
        keys page, the last | R11.1 | 000001
        read answers, one that expires and one of a data type | R2.2 | 02010108070605040302010101000108080706050403020101010068e5cf8b010000056170706c650101080706050403020101010001120807060504030201010109000000000000002e01010108070605040302010101000108070605040302010101160109000000000000000a010a000000000000000c
        reads                 | R1.2 | 022068199ca63b015405006361727400002068199ca63b0154050063617274026e3201
        read answers          | R2.2 | 0301010807060504030201010100010008070605040302010101056170706c6500ffffffffffffffff01000000
        read answers, one failed | R2.2 | 020201000000
        ordinary puts         | R3.3 | 022068199ca63b0154050063617274010807060504030201010100010008070605040302010101056170706c650000002068199ca63b0154050063617274010807060504030201010100010008070605040302010101056170706c65000000
        writes                | R3.3 | 022068199ca63b0154050063617274010807060504030201010100010008070605040302010101056170706c650000002068199ca63b0154050063617274010807060504030201010101ffffffffffffffffffffffffffffffff7fffffffffffffffff7f00020308070605040302010101090000000000000006ffffffffffffffffffffffffffffffff7fffffffffffffffff7fffffffffffffffff0068e5cf8b0100000200ff026e320103
        write answers         | R4.2 | 0300010200
        write answers, one kept another | R4.2 | 02000101010068e5cf8b010000
        key states request    | R5.1 | 0205006361727406046c6f677300
        key states            | R6.1 | 02000000000000000000ffffffffffffffff01
        reap                  | R7.2 | 01050063617274010807060504030201010100010008070605040302010101056170706c65
        adopt | A49.1 | 01050063617274010807060504030201010100010008070605040302010101056170706c65b81701
        switch linearizable | A46.1 | 016201ac02
        held keys request | A47.1 | 016205006361727401
        take linearizable snapshot | B13.1 | 01000000000000009080808004
        held keys | A48.1 | 01050063617274050063617274
        steps | R21.1 | 022068199ca63b01540500636172740101010711ba0000000000070000020900000000000000030105000000000000002068199ca63b01540500636172740202010711ba000000000007020711ba000000000007000100020711ba0000000000071e010807060504030201010100010008070605040302010101056170706c6502090000000000000003000000000000000000
        forwarded get | C1.1 | 018d01050063617274b8170000
        get that requires linearizable | C1.1 | 010e8101050063617274b8170000
        votes | R22.1 | 04000000010008020103010711ba000000000007020711ba0000000000070807060504030201010100010008070605040302010101056170706c6500030000
        items page | R17.1 | 02deae6096b26fd651088063617274000173070000000000000001deae6096b26fd6510880636172740001730800000000000000000201010807060504030201010100010008070605040302010101056170706c650008806361727400017301
        items request | R16.1 | 088063617274000173010101010201140101
        key digests with a cut | T6.2 | 8080808004010880636172740001730700000000000000088063617274000173
        leaf keys after a cut | T5.1 | 81808080040102088063617274000173
        count | C1.1 | 018b010880636172740001730001000000009480808004
        tally | C2.1 | 0700000000000000011001090800016202
        get page | C1.1 | 018f0102050063617274088063617274000173000001
        got page | C2.1 | 0700000000000000010e0102010100020001017600
        page claims | R23.1 | 02140700000000000000080000000000000000deae6096b26fd6510880636172740001730101010102011407000000000000000800000000000000010100000000000000020000000000000008806361727400017305636172747301031501088063617274000173
        list of records | C1.1 | 01890100000000000000000001620094808080040000
        listed records | C2.1 | 070000000000000001110101deae6096b26fd6510880636172740001730000
        page verdicts | R24.1 | 03000102
        put page | C1.1 | 01900102050063617274010301760006000008806361727400017300000100000009000000000000000000
        stored page | C2.1 | 0700000000000000010f01020100
        list with items | C1.1 | 018901000000000000000000016200010000
        queried | C2.1 | 0000000000000000010c010201610101000200010176016200016302
        query | C1.1 | 01cb0108806361727400017300000000000014
        snapshot with items | B3.1 | 0700000000000000000000000000f03f008080808004
        gaps request | R12.1 |
        gaps | R13.1 | 07000000000000001201000100000000000000020000000000000000
        commit note | R14.1 | 026e3107000000000000000800000000000000ac02
        commit noted | R15.1 | ac02
        patch of fields       | A42.1 | 0162010466656564070103010104656173740000
        patch of an index     | A42.1 | 016200000000010169016a
        slice poll            | C40.1 | 026e3101620000000000000000000000090500000000000000
        slices catch-up       | C41.1 | 0162016e0440312d32
        slices caught up      | C42.1 | 0500000000000000
        slices request        | A80.1 | 010162
        slices report         | A81.1 | 010162016e0440312d32050000000000000001016303312e300103010405060708010166
        saved directory       | A82.1 |
        followers request     | A60.1 |
        followers report      | A61.1 | 010162016e0201000103040166
        bucket states request | A27.1 | 010162
        bucket states | A28.1 | 0101620203020200000000140107e0d4030104010465617374010103010100
        saved links request | M21.1 |
        confirm orders | M22.1 | 046561737401
        orders confirmed | M23.1 | 000001016202010465617374
        read answers of a full node | R2.2 | 010302
        keys page of a full node | R11.1 | 00000301
        keys request, stale | R10.1 | 000000000000000000000000000000000000008180808002
        get, stale | C1.1 | 01c101050063617274000000
        got, stale | C2.1 | 0000000000000000010b0101010000
        slice request         | R8.1 | 0500636172740000
        slice request, the next | R8.1 | 050063617274026e3201efcdab00000000000203
        slice                 | R9.1 | 01010807060504030201010101ffffffffffffffffffffffffffffffff7fffffffffffffffff7f00020308070605040302010101090000000000000006ffffffffffffffffffffffffffffffff7fffffffffffffffff7fffffffffffffffff0068e5cf8b0100000200ff01efcdab00000000000203
        slice, the last       | R9.1 | 01010807060504030201010100010008070605040302010101056170706c6500
        slice of a damaged record | R9.1 | 0000
        heartbeat             | G1.2 | 0664796e616d6f026e318001028877665544332211
        syn                   | G2.2 | 0664796e616d6f026e318001028877665544332211080706050403020100020161013102c3bc000000000000000000
        syn, one suspected    | G2.2 | 0664796e616d6f026e318001028877665544332211000000000000000001026e32ffffffffffffffff7f026e31000068e5cf8b010000
        ack                   | G3.2 | 0664796e616d6f026e3180010288776655443322110000000000000000000000000000000000
        ack, two suspected    | G3.2 | 0664796e616d6f026e31800102887766554433221102026e3201026e31026e3100026e3201000000000000000068e5cf8b010000
        marks                 | G4.2 | 0664796e616d6f026e3180010288776655443322110301000000000000000200000000000000030000000000000002026e310100000000000000026e32ffffffffffffffff00000000000000000000000000000000000000
        marks, of some        | G4.2 | 0664796e616d6f026e3180010288776655443322110000026e31026e3201026e3201026e310100000000000000ffffffffffffffff
        delta                 | G5.3 | 0664796e616d6f026e31800102887766554433221102026e31093132372e302e302e31bc3701010001026e32033a3a31ffff03ffffffffffffffff7f03047261636be807070000000000000002026e31026e3201040100010001000100020401000101010001010200010103010101080000000000000001046c6f6773020501030102030114000101010000000000000001026e310100000000000000026e3100
        delta of nothing      | G5.3 | 0664796e616d6f026e31800102887766554433221100000000000000000000000000000000000000
        refused               | G6.2 | 026e31001369747320636c75737465722069732027c3bc2700
        gone                  | G6.2 | 026e3101136e6f6465206e33207761732072656d6f76656400
        name taken            | G6.2 | 026e310507616e6f7468657201033a3a31c137ac0202
        name conflict         | G12.1 | 0664796e616d6f026e318001028877665544332211026e32093132372e302e302e31bc37033a3a31c137
        spread-suspicions     | G7.2 | 0664796e616d6f026e31800102887766554433221101026e3201026e31
        ping                  | G8.2 | 0664796e616d6f026e318001028877665544332211ac02
        pong                  | G9.2 | 0664796e616d6f026e318001028877665544332211ac02
        ping request          | G10.2 | 0664796e616d6f026e318001028877665544332211026e32ac02f403
        ping report           | G11.2 | 0664796e616d6f026e318001028877665544332211ac0201
        roots                 | T1.1 | 026e310302000000000000000000ff1fffffffffffffffff
        differences           | T2.1 | 0200ff1f0107
        tree nodes            | T3.1 | ff01020200ff01
        tree hashes           | T4.1 | 0300000000000000000100000000000000ffffffffffffffff
        exchange query        | T7.1 |
        exchange report       | T8.1 | 026e3201ac02
        leaf keys             | T5.1 | ff010200ff1f
        key digests           | T6.2 | 03010500636172740807060504030201
        directory request     | D1.1 | 0807060504030201
        directory             | D2.2 | 0664796e616d6f026e3102026e31093132372e302e302e31bc3701010001026e32033a3a31ffff03ffffffffffffffff7f03047261636be807070000000000000002026e31026e3201040100010001000100020401000101010001010200010103010101080000000000000001046c6f677302050103010203011400010000000000000001026e3203020200000000148008808040
        directory in memory   | D2.2 | 0664796e616d6f026e3102026e31093132372e302e302e31bc3701010001026e32033a3a31ffff03ffffffffffffffff7f03047261636be807070000000000000002026e31026e3201040100010001000100020401000101010001010200010103010101080000000000000001046c6f67730205010301020301140001000000000000000003020200000000148088808004808040
        directory with a move | D2.2 | 0664796e616d6f026e3102026e31093132372e302e302e31bc3701010001026e32033a3a31ffff03ffffffffffffffff7f03047261636be807070000000000000002026e31026e3201040100010001000100020401000101010001010200010103010101080000000000000001046c6f677302050103010203011400010000000000000000030202000000001480088080c0800401046c6f6773
        directory unchanged   | D3.1 | 02026e31026e32
        status request        | A1.1 |
        status                | A2.6 | 026e3105302e312e3067120000e0d4030673716c6974650105080706050403020101026e320ae80703000000000000e03f000000000080284001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000
        status, troubled      | A2.6 | 026e31000000000000066d656d6f7279000000000000000000000000000000000000000000000000000000000000008011c9ffffffffff010466756c6c0202c3bc0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000
        status, with requests | A2.6 | 026e3100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ac020201000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425262728290b687474703a2f2f683a3830
        explain               | A3.1 | 050063617274
        key report            | A4.1 | 026e31167b303030303030303030303030303030312e313a317d08070605040302010114303030303030303030303030303030312e313a31010001026e32d30901
        key report of nothing | A4.1 | 026e3100000000000000000000000000
        scan                  | A5.1 | 0000000000000000ffffffffffffffff00d00f
        scan after            | A5.1 | 0100000000000000020000000000000005006361727401
        scan page             | A6.1 | 01050063617274010000000000000001
        bucket set            | A8.1 | 046c6f677302
        link request          | L1.1 | 04656173740477657374010000000000000002000000000000000178
        link response         | L2.1 | 0178
        link probe            | K1.1 |
        link profile          | K2.1 | 046561737401016b017600000000000000000000000000000000000001046561737407010465617374010103613a3101046c6f67730201e80701046c6f67730101046561737401046c6f6773
        link hello            | K3.1 | 01046561737407010465617374010103613a3101046c6f67730201e80701046c6f67730101046561737401
        link welcome          | K4.1 | 0000000204010608
        lineage hello         | K12.1 | 000000010701620300000103000401016503
        lineage welcome       | K13.1 | 000000020400010701620300000103000401016503
        link sets             | K5.1 | 0101050063617274010807060504030201010100010008070605040302010101056170706c650807060504030201
        link results          | K6.1 | 020100
        link tree             | K7.1 | 046561737403010102
        link hashes           | K8.1 | 0807060504030201010500000000000000
        link settle           | K9.1 | 030807060504030201
        link order            | M10.1 | 0a5b3a3a315d3a37313030
        unlink order          | M11.1 | 0477657374
        site query            | K10.1 | 01016b0176010001016101016201630164010001
        site answer           | K11.1 | 01016b01760100010161010162016301640100
        site answer with a feed | K11.1 | 01016b01760100010161010162016301640101016207e0d403
        give-up order         | M15.1 | 0477657374
        proof order           | M16.1 | 0477657374
        merge order           | M17.1 |
        proof query           | M18.1 | 0501026e32
        proofs request        | M30.1 |
        proofs report         | M31.1 | 026e3110000000000104776573740900000000000000000000000000000000000200010a010c07000000
        site report request   | M19.1 |
        site report           | M20.1 | 026e311000000000010477657374090000000000000000000000000000000000020001610201010165000001016203000001030104000203010178
        link report request   | M13.1 | 01
        link report           | M14.1 | 026e31100101046561737407010465617374010103613a3101046c6f67730201e80701046c6f6773010104656173740104776573740900000000000000036375740102010401060105000000000000000001070a00000600
        remote wait           | C3.1 | 05006361727401630164
        remote waited         | C4.1 | 01047765737401056e6f727468
        admin refused         | A9.1 | 256275636b6574206c6f67733a2072203d2034206973206e6f742066726f6d203120746f2033
        chunk request after   | X3.1 | 0705006361727401
        drain                 | A10.1 | 01
        accepted              | M5.1 | 0203
        introduce             | M1.1 | 033a3a31c137
        transfers request     | X1.2 | 00
        transfers request, more | X1.2 | ac02
        reach request         | M6.1 | 026e32033a3a31c1378827
        refusal query         | M8.1 | 026e32033a3a31c137
        refusal report        | M9.1 | 0161
        reach report          | M7.1 | 01
        stage replace         | M2.1 | 026e3103026e32
        chunk                 | X4.2 | 01050063617274010807060504030201010100010008070605040302010101056170706c6501
        hints                 | A13.1 | 01026e32ac02
        clear                 | M3.1 |
        commit                | M4.1 | 030807060504030201
        transfers             | X2.1 | 0207026e31026e3264904ed00f000000000000e03f882700ff1f0000000000000000000000000000216e6f6465206e3320686173206e6f74206865617264206f662074686520706c616e
        stage                 | M2.1 | 026e310200
        chunk request         | X3.1 | 0700808010
        accept losses         | A20.1 |
        losses accepted       | A21.1 | 03
        upkeep                | A14.1 | 01ac02
        upkeep state          | A15.1 | 05ac020102026e6f
        hint keys request     | A18.1 | 026e32016200
        hint keys             | A19.1 | 010301626b010700
        covered write         | R4.2  | 010101010900000000000000
        stamped request       | R20.1 | 07ac02020500636172740000
        incomplete write      | R4.2  | 01030100
        serial query          | K14.1 | 01000000000000000302
        registers query       | K60.1 | 0100000000000000
        registers offer       | K61.1 | 010162016e020131
        set-aside order       | A40.1 | 010162050063617274
        set-aside page        | A41.1 | 0200
        forced discard        | A43.1 | 0162050063617274
        set-aside query       | A44.1 | 0162050063617274
        set-aside counts      | A45.1 | 010162030200
        bucket sizes request  | A16.1 | 0161
        bucket sizes          | A17.1 | 01016202ac02
        hints request         | A12.1 |
        drain state           | A11.1 | 0102ac02
        hold reaping | B14.1 | 070000000000000001
        reaping held | B15.1 | 050000000000000001
        log keys | B16.1 | 0700000000000000
        keys logged | B17.1 | 0700000000000000ac02
        take point | B18.1 | 08000000000000000700000000000000ac02
        changed keys request | B19.1 | 080000000000000002
        changed keys | B20.1 | 012068199ca63b0154050063617274
        point records request | B21.1 | 0800000000000000012068199ca63b01540500636172740000
        last point | B22.1 | 0164
        snapshot query | B2.1 | ffffffffffffffff
        snapshot under way | B3.1 | 0807060504030201000000000000e03f0000
        snapshot | B3.1 | 0807060504030201000000000000f03f0200043030666601ac02ff1f026666ffffffffffffffff7f0102
        snapshot records request | B4.1 | 0700000000000000ff1f0000
        hint records request | B5.1 | 026e3205006361727406046c6f67730008070605040302010101
        records page | B6.1 | 020102010105006361727400
        records page, the last | B6.1 | 000000
        drop snapshot | B7.1 | 0700000000000000
        coverage query | B8.1 | 0700000000000000
        snapshot coverage | B9.1 | 010500000000000000010100000000000000020100
        stop lease query | A33.1 | 00
        stop lease request | A33.1 | 01026e310708ac0200
        stop leases | A34.1 | 060901026e310708ac0205
        change grants | A70.1 | 0107746f6b656e3a6102016201010100
        enforcement query | A71.1 | 00
        enforcement | A72.1 | 0707070707070707010177
        audit note | A73.1 | 0163016f010162
        acknowledged | A74.1 |
        top request | A75.1 |
        top report | A76.1 | 010500636172740300010500636172740400010162050101630600
        feed poll at the head | C5.1 | 026e3101620000ffffffffffffffff7f000000000000000000
        feed poll | C5.1 | 026e3101620170010700000000000000ac02010900000000000000050800000000000000a01f
        feed polled | C6.1 | 03e0d40364c80101deae6096b26fd65108806361727400017305000000000000000700000000000000ac020001080000000000000001010000000000000001020000000000000001018474c0ee5ec6700102026e31026e32000001020100010102000101010002030102
        feed read | C7.1 | 026e310764656661756c740205006361727408806361727400017301
        feed refused | C9.1 | 026e6f01
        feed states | C8.1 | 0105000000000000000400020163010176
        feeds report | A25.1 | 01016201ac02
        feeds request | A24.1 |
        key states request, vouched | R5.1 | 81808080040500636172740503020107
        proof query, settled | M18.1 | 85808080040005030201
        commit when possible | M24.1 | 030807060504030201
        stage split | M25.1 |
        split tree nodes | T9.1 | 800401ff01020200ff01
        last backup | B10.1 | 0164
        init | M40.1 | 0100
        init done | M41.1 | 0664796e616d6f6401
        init refused | M42.1 | 026e6f0101016101
        candidate query | G13.1 |
        candidate report | G14.1 | 0664796e616d6f026e318001028877665544332211010000000000000000000000000000000000026e3101610101000001020000000000000001026e3101010301000000000000000000000000000000000000
        feed renewal | C10.1 | 026e31016203640107000000000000000900
        """;

    private static readonly IReadOnlyDictionary<string, (string Manifest, string Hex)> Lines = Golden.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .ToDictionary(parts => parts[0], parts => (parts[1], parts[2].Replace(" ", "")));

    public static TheoryData<string> Names => Samples.Names;

    [Theory]
    [MemberData(nameof(Names))]
    public void A_message_has_its_golden_bytes(string name)
    {
        var message = Samples.All[name];
        var line = Lines.GetValueOrDefault(name);
        var (manifest, hex) = (Serializer.Manifest(message), Convert.ToHexStringLower(Bytes(message)));
        Assert.True((line.Manifest, line.Hex) == (manifest, hex), $"other bytes than the golden ones: {name} | {manifest} | {hex}");
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void The_golden_bytes_decode_to_the_message(string name)
    {
        var message = Samples.All[name];
        Assert.Equal(Shown.Of(message), Shown.Of(Again(message)));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_message_does_not_change_with_the_bytes_that_were_lent_for_it(string name)
    {
        var (message, bytes) = (Samples.All[name], Bytes(Samples.All[name]));
        var read = Serializer.ReadLent(bytes, Serializer.Manifest(message));
        bytes.AsSpan().Fill(0xEE);
        Assert.Equal(Shown.Of(message), Shown.Of(read));
    }

    [Fact]
    public void A_write_keeps_its_hint_when_it_is_traced_and_its_trace_when_it_is_no_hint()
    {
        var trace = ((WriteBatch)Samples.All["write, traced"]).Items[0].Trace;
        var hint = new WriteItem(StorageKey.Of("cart"), VersionSet.Empty, new NodeId("n2"), ConflictMode.Siblings, WriteCause.Put) { Trace = trace };
        var own = hint with { HintFor = null };
        Assert.Equal(("n2", trace), (hint.HintFor?.Name, hint.Trace));
        Assert.Equal((null, trace), (own.HintFor?.Name, own.Trace));
    }

    /// <summary>The key of a repair or a hint comes from a disk, where its token may be damaged.</summary>
    [Theory]
    [InlineData(WriteCause.Put, true)]
    [InlineData(WriteCause.ReadRepair, false)]
    [InlineData(WriteCause.Hint, false)]
    internal void A_token_is_believed_in_a_request_alone(WriteCause cause, bool isBelieved)
    {
        var (key, token) = (StorageKey.Of("cart"), new Token(7));
        var sent = new WriteItem(StorageKey.FromEncoded(key.Encoded, token), VersionSet.Empty, null, ConflictMode.Siblings, cause);
        Assert.Equal(isBelieved ? token : key.Token, ((WriteBatch)Again(new WriteBatch([sent]))).Items[0].Key.Token);
    }

    [Fact]
    public void A_directory_request_that_wants_the_moves_has_one_more_byte()
    {
        var request = new DirectoryRequest(0x0102030405060708) { WantsMoves = true };
        Assert.Equal("080706050403020101", Convert.ToHexStringLower(Bytes(request)));
        Assert.Equal(request, (DirectoryRequest)Again(request));
    }

    [Fact]
    public void Every_message_of_the_protocol_has_golden_bytes()
    {
        var messages = typeof(IWireMessage).Assembly.GetTypes().Where(t => t.IsAssignableTo(typeof(IWireMessage)) && !t.IsAbstract);
        Assert.Equal(messages.Select(t => t.Name).Order(), Samples.All.Values.Select(m => m.GetType().Name).Distinct().Order());
        Assert.Equal(Lines.Keys.Order(), Samples.All.Keys.Order());
    }

    [Fact]
    public void No_two_messages_share_a_manifest()
    {
        var manifests = Samples.All.Values.DistinctBy(m => m.GetType()).Select(m => Serializer.Manifest(m)).ToArray();
        Assert.Equal(manifests.Length, manifests.Distinct().Count());
    }

    [Fact]
    public void The_serializer_is_found_by_message_type_and_by_id()
    {
        Assert.Equal(4607, Serializer.Identifier);
        Assert.All(Samples.All.Values, m => Assert.IsType<DynamoSerializer>(Serialization.FindSerializerFor(m)));
        var beat = new Heartbeat(new Origin("dynamo", new("n1"), 1, 2, 3));
        Assert.Equal(beat, Serialization.Deserialize(Bytes(beat), 4607, "G1.2"));
    }

    [Fact]
    public void An_object_that_is_no_message_of_the_protocol_is_refused()
    {
        Assert.Throws<ArgumentException>(() => Serializer.Manifest("text"));
        Assert.Throws<ArgumentException>(() => Serializer.ToBinary("text"));
    }
}
