// GORM migrates two models, reads and writes them, and migrates again.
package gorm_test

import (
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"testing"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
	"gorm.io/gorm/logger"
)

type Product struct {
	gorm.Model
	Code    string `gorm:"uniqueIndex"`
	Price   uint
	InStock bool `gorm:"default:true"`
	Reviews []Review
}

type Review struct {
	ID        uint
	ProductID uint
	Stars     int32
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func TestMain(*testing.M) {
	db, err := gorm.Open(postgres.Open(os.Getenv("DATABASE_URL")), &gorm.Config{Logger: logger.Discard})
	check(err)
	check(db.AutoMigrate(&Product{}, &Review{}))
	check(db.AutoMigrate(&Product{}, &Review{}))

	check(db.Create(&Product{Code: "lamp", Price: 100, Reviews: []Review{{Stars: 4}, {Stars: 5}}}).Error)
	check(db.Create([]Product{{Code: "desk", Price: 300}, {Code: "pen", Price: 2}}).Error)

	var lamp Product
	check(db.Preload("Reviews").First(&lamp, "code = ?", "lamp").Error)
	fmt.Println(lamp.Price, lamp.InStock, len(lamp.Reviews), lamp.CreatedAt.IsZero())

	check(db.Transaction(func(tx *gorm.DB) error {
		check(tx.Clauses(clause.Locking{Strength: "UPDATE"}).First(&Product{}, lamp.ID).Error)
		return tx.Model(&lamp).Update("Price", gorm.Expr("price * ?", 2)).Error
	}))
	check(db.Where("price < ?", 10).Delete(&Product{}).Error)
	fmt.Println(db.Create(&Product{Code: "lamp"}).Error)

	var prices []uint
	var all int64
	var stars float64
	check(db.Model(&Product{}).Order("code").Pluck("price", &prices).Error)
	check(db.Unscoped().Model(&Product{}).Count(&all).Error)
	check(db.Model(&Review{}).Select("avg(stars)").Scan(&stars).Error)
	fmt.Println(prices, all, stars)
	migrateAgain(db)
}

// laterProduct is Product with changed and new columns.
type laterProduct struct {
	gorm.Model
	Code  string         `gorm:"size:40;uniqueIndex;not null"`
	Price float64        `gorm:"check:price > 0;comment:Net"`
	Extra map[string]any `gorm:"type:jsonb;serializer:json;default:'{}'"`
	Tags  []Tag          `gorm:"many2many:product_tags"`
}

func (laterProduct) TableName() string { return "products" }

type Tag struct {
	ID   string `gorm:"type:uuid;default:gen_random_uuid()"`
	Name string `gorm:"unique;default:new"`
}

func migrateAgain(db *gorm.DB) {
	check(db.AutoMigrate(&laterProduct{}))
	check(db.AutoMigrate(&laterProduct{}))
	check(db.Migrator().RenameColumn(&Review{}, "stars", "points"))
	check(db.Create(&laterProduct{Code: "ink", Price: 1.5, Extra: map[string]any{"n": 1}, Tags: []Tag{{}, {Name: "blue"}}}).Error)

	var ink laterProduct
	check(db.Preload("Tags").Last(&ink).Error)
	fmt.Println(ink.Price, ink.Extra, len(ink.Tags))
	columns, err := db.Migrator().ColumnTypes(&ink)
	check(err)
	var lines []string
	for _, c := range columns {
		typ, _ := c.ColumnType()
		initial, _ := c.DefaultValue()
		isNullable, _ := c.Nullable()
		lines = append(lines, fmt.Sprintln(c.Name(), typ, initial, isNullable))
	}
	slices.Sort(lines)
	fmt.Print(strings.Join(lines, ""))
	check(db.Migrator().DropTable("product_tags", &Tag{}, &Review{}, &Product{}))
}
